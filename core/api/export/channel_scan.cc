#include "api/export/channel_scan.h"

#include <utility>

#include "api/export/snapshot.h"
#include "archive/from_entry.h"
#include "base/json_text.h"
#include "channel/stored_log.h"

namespace sse::api {
namespace {

/// Returns true if the entry contains anything that a deletion of its channel would erase.
bool holdsData(const channel::Entry& entry) { return entry.deliverable() || entry.step() != channel::Step::None; }

}  // namespace

ChannelScan::ChannelScan(channel::Journal& journal, ChannelPattern pattern)
    : journal_(journal), pattern_(std::move(pattern)) {}

Scan::Status ChannelScan::status() const {
  return {.finished = has_memory_ && found_.empty(), .percent = log_ ? log_->percent() : 0};
}

Result<void> ChannelScan::advance(const LogPage& page, std::string& out) {
  if (!log_) {
    log_.emplace(journal_);
  } else if (!log_->atEnd()) {
    // This scan finds channels to delete, so it can ignore events that are evicted before it reads them.
    if (auto passed = log_->pass(page); !passed) return passed;
    for (const auto& entry : page.entries) addEntry(*entry);
  } else if (!has_memory_) {
    if (auto added = addMemory(); !added) return added;
  }
  for (const auto start = out.size(); !found_.empty() && out.size() - start < kStepBytes;) {
    const auto next = found_.extract(found_.begin());
    base::appendJsonString(out.append(R"({"channel":)"), next.key());
    out.append(R"(,"durable":)").append(next.mapped() ? "true" : "false").append("}\n");
  }
  return {};
}

void ChannelScan::addName(std::string_view name, bool is_durable) {
  if (name.empty() || isInternalChannel(name) || !pattern_.matches(name)) return;
  found_[std::string(name)] |= is_durable;
}

void ChannelScan::addEntry(const channel::Entry& entry) {
  if (!holdsData(entry)) return;
  addName(entry.channel(), archive::isEdit(entry));
  forEachName(entry.moreChannels(), [this](std::string_view name) { addName(name, false); });
}

void ChannelScan::addChannel(const channel::StoredLog& log) {
  if (ChannelPattern::isName(log.name())) {
    // This log collects the events that match a pattern, and can retain events that their own channel has evicted. Skip
    // events with several channels: they stay here after one of those is deleted, so they may name an empty channel.
    for (std::uint32_t i = 0; i < log.size(); ++i) {
      if (log.at(i)->moreChannels().empty()) addEntry(*log.at(i));
    }
    return;
  }
  bool has_data = log.run() != nullptr;
  for (std::uint32_t i = 0; i < log.size() && !has_data; ++i) has_data = holdsData(*log.at(i));
  if (has_data) addName(log.name(), log.run() != nullptr && log.run()->edited);
}

Result<void> ChannelScan::addMemory() {
  const auto values = snapshotOfValues(journal_);
  if (!values) return values.error();
  for (const auto& value : *values) addName(value->channel(), false);
  journal_.listing().each([] {}, [this](const channel::StoredLog& log) { addChannel(log); });
  has_memory_ = true;
  return {};
}

}  // namespace sse::api
