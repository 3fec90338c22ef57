#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "api/export/log_cursor.h"
#include "api/export/scan.h"
#include "channel/journal.h"
#include "sse/channel_pattern.h"

namespace sse::api {

/// Lists the channels that match a pattern and have data anywhere: in the event log, in this node's memory, which can
/// outlast the log, or as a current value. Each output line is `{"channel":NAME,"durable":BOOLEAN}`. The scan does not
/// remember the names that it has already written, so a channel can be listed several times, and is a Durable Stream if
/// any of its lines says so.
class ChannelScan final : public Scan {
 public:
  ChannelScan(channel::Journal& journal, ChannelPattern pattern);

  [[nodiscard]] Need need() const override { return log_ ? log_->need() : Need{Need::Kind::CatchUp}; }
  [[nodiscard]] Result<void> advance(const LogPage& page, std::string& out) override;
  [[nodiscard]] Status status() const override;

 private:
  void addName(std::string_view name, bool is_durable);
  void addEntry(const channel::Entry& entry);
  void addChannel(const channel::StoredLog& log);
  Result<void> addMemory();

  channel::Journal& journal_;
  const ChannelPattern pattern_;
  std::optional<LogCursor> log_;  ///< set by the first step
  bool has_memory_ = false;       ///< the node's memory has been searched, which comes last
  /// Names that are still to be written, each with whether it is a Durable Stream.
  std::map<std::string, bool, std::less<>> found_;
};

}  // namespace sse::api
