#pragma once

#include <map>
#include <string>
#include <string_view>

#include "input/postgres/connection.h"
#include "input/postgres/split_detector.h"
#include "sse/standing_warnings.h"

namespace sse::postgres {

/// Warns of what is wrong with the tables, and does not keep a node from reading them. A warning goes to the log once,
/// and stands in /status while it holds. Owned by the Reader. [control]
class Inspector {
 public:
  explicit Inspector(Host& host);
  ~Inspector() { warnings_.clear(); }
  Inspector(const Inspector&) = delete;
  Inspector& operator=(const Inspector&) = delete;

  /// `found` is the answer to Statements::inspect.
  void report(const Rows& found);
  /// Whether published rows stay in the table, as the node is cut off.
  void reportKept(bool kept);

  /// Whether the last inspection found that this node is not connected to the node with the lease.
  [[nodiscard]] bool isDisconnected() const { return disconnected_; }
  /// The epoch of this node's event log. Empty without a persistent transport.
  [[nodiscard]] const std::string& log() const { return detector_.log(); }

 private:
  void checkHolder(const Rows& found);
  void warn(bool holds, const char* id, std::string_view text);

  Host& host_;
  std::map<std::string, std::string> told_;  ///< the text of each id
  StandingWarnings warnings_;
  SplitDetector detector_;
  bool disconnected_ = false;
  Gauge& split_;
  Registration log_changed_;
  Registration link_changed_;
};

}  // namespace sse::postgres
