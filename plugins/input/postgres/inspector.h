#pragma once

#include <map>
#include <string>
#include <string_view>

#include "input/postgres/split_detector.h"
#include "shared/postgres/connection.h"
#include "sse/standing_warnings.h"

namespace sse::postgres {

/// Warns about problems with the tables that do not prevent reading them. Each warning is logged once and appears in
/// /status for as long as it applies. Owned by the Reader. [control]
class Inspector {
 public:
  explicit Inspector(Host& host);
  ~Inspector() { warnings_.clear(); }
  Inspector(const Inspector&) = delete;
  Inspector& operator=(const Inspector&) = delete;

  /// `found` is the result of Statements::inspect.
  void report(const Rows& found);
  /// Reports whether published rows are being kept in the table because the node cannot reach its peers.
  void reportKept(bool kept);

  /// Whether the last inspection found that this node is not connected to the node that reads the outbox table.
  [[nodiscard]] bool isDisconnected() const { return disconnected_; }
  /// The epoch of this node's event log. Empty without a persistent transport.
  [[nodiscard]] const std::string& log() const { return detector_.log(); }

 private:
  void checkHolder(const Rows& found);
  void warn(bool holds, const char* id, std::string_view text);

  Host& host_;
  std::map<std::string, std::string> reported_;  ///< the reported text for each warning ID
  StandingWarnings warnings_;
  SplitDetector detector_;
  bool disconnected_ = false;
  Gauge& split_;
  Registration log_changed_;
  Registration link_changed_;
};

}  // namespace sse::postgres
