#pragma once

#include <map>
#include <string>
#include <string_view>

#include "input/postgres/connection.h"
#include "sse/standing_warnings.h"

namespace sse::postgres {

/// Warns of what is wrong with the tables, and does not keep a node from reading them. A warning goes to the log once,
/// and stands in /status while it holds. Owned by the Reader. [control]
class Inspector {
 public:
  explicit Inspector(Host& host) : host_(host) {}
  ~Inspector() { warnings_.clear(); }
  Inspector(const Inspector&) = delete;
  Inspector& operator=(const Inspector&) = delete;

  /// `found` is the answer to Statements::inspect.
  void report(const Rows& found);
  /// Whether published rows stay in the table, as the node is cut off.
  void reportKept(bool kept);

 private:
  void warn(bool holds, const char* id, std::string_view text);

  Host& host_;
  std::map<std::string, std::string> told_;  ///< the text of each id
  StandingWarnings warnings_;
};

}  // namespace sse::postgres
