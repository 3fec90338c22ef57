#include "archive/to_entries.h"

#include <algorithm>
#include <span>

#include "base/clock.h"
#include "base/json_text.h"
#include "base/tag.h"
#include "channel/runs/run.h"
#include "channel/values/value.h"
#include "publish/publication.h"
#include "sse/values.h"

namespace sse::archive {
namespace {

using channel::Ending;
using channel::Step;

/// The writer timeout of imported runs. It is long so that no node times out a run while the import is writing it.
constexpr std::uint32_t kWriterTimeoutMs = 86'400'000;

channel::EntryRef entryOfEvent(const Record& record) {
  channel::Draft draft{EventKind::Broadcast, {}, record.client, record.id, {}, record.event, {}, record.retry_ms};
  if (record.data) draft.data = *record.data;
  if (record.channels.empty()) return channel::Entry::make(draft);
  const auto more_channels = publish::joinedNames(std::span(record.channels).subspan(1));
  draft.kind = record.client.empty() ? publish::kindOf(record.channels.size(), record.restricted) : EventKind::Client;
  draft.channel = record.channels.front();
  draft.more_channels = more_channels;
  return channel::Entry::make(draft);
}

std::size_t hashOfValue(const channel::Entry& entry) { return std::hash<std::string_view>()(entry.body()); }

/// Turns the run's newest mark into its End.
void makeEnd(channel::WriterMark& mark, const Record& end) {
  mark.step = Step::End;
  mark.ended_ms = end.ended_ms;
  mark.ending = end.ending == Ending::Done ? Ending::Done : Ending::Stopped;
  if (end.ending == Ending::Done) return;
  // Store a `lost` ending as Stopped with the flag `failed`, which is final but which readers still see as `lost`. An
  // ordinary `lost` End can be revoked when the writer returns, but an imported run has no writer that could return.
  mark.failed = end.ending == Ending::Lost;
  mark.basis = {.body = mark.bodyName(), .bytes = mark.to};
  mark.writer = 0;
}

}  // namespace

void EntryConverter::add(Record record, Entries& out) {
  ++number_;
  if (record.isVerification()) return;
  if (!settings_.keeps_ids) record.id.clear();
  if (record.type == Record::Type::Value) return addValue(record, out);
  const auto cancelled =
      std::erase_if(record.channels, [this](const std::string& name) { return inventory_.isCancelled(number_, name); });
  if (cancelled > 0 && record.channels.empty()) return;
  if (record.type == Record::Type::Gap) {
    if (record.channels.empty()) record.channels.assign(written_since_gap_.begin(), written_since_gap_.end());
    for (const auto& name : record.channels) addGap(name, out);
  } else if (!suitsValueGroups(record)) {
    if (record.type == Record::Type::Event || record.type == Record::Type::RunChunk) ++incompatible_events_;
  } else if (record.type == Record::Type::Event) {
    addEvent(record, out);
  } else {
    addStepOfRun(record, out);
  }
}

bool EntryConverter::suitsValueGroups(const Record& record) const {
  if (std::ranges::none_of(record.channels, settings_.has_value)) return true;
  if (record.type != Record::Type::Event) return false;
  if (!record.client.empty()) return true;
  return record.channels.size() == 1 && !record.restricted && !channel::isReservedForValues(record.event);
}

void EntryConverter::addEvent(const Record& record, Entries& out) {
  const auto& entry = out.emplace_back(entryOfEvent(record));
  if (!record.id.empty()) ++kept_ids_;
  if (settings_.has_gaps) {
    if (record.channels.empty()) written_since_gap_.emplace();
    written_since_gap_.insert(record.channels.begin(), record.channels.end());
  }
  if (entry->kind() != EventKind::Channel || !record.data || !settings_.has_value(entry->channel())) return;
  if (record.event == kRemovalEvent) {
    value_hashes_.erase(record.channels.front());
  } else {
    value_hashes_[record.channels.front()] = hashOfValue(*entry);
  }
}

void EntryConverter::addValue(const Record& record, Entries& out) {
  auto entry = entryOfEvent(record);
  const auto from_history = value_hashes_.extract(record.channels.front());
  if (!from_history || from_history.mapped() != hashOfValue(*entry)) out.push_back(std::move(entry));
}

void EntryConverter::addGap(const std::string& channel, Entries& out) {
  // A channel without events since its last gap normally needs no `gap` event, because the loss looks like an ordinary
  // eviction. It does need one if publishers' IDs are kept: a client of several channels can then resume from before
  // the loss, using the ID of an event in another channel.
  const bool follows_id = kept_ids_ > 0 && std::exchange(kept_ids_at_gap_[channel], kept_ids_) != kept_ids_;
  if (!written_since_gap_.contains(channel) && (!follows_id || inventory_.hasFinishedRun(channel))) return;
  std::string data = R"({"channel":)";
  base::appendJsonString(data, channel);
  data += R"(,"last_event_id":"","reason":"peer-hole","oldest_id":null})";
  Record gap{.event = "gap", .data = std::move(data)};
  if (!channel.empty()) gap.channels = {channel};
  addEvent(gap, out);
  written_since_gap_.erase(channel);
}

void EntryConverter::addStepOfRun(const Record& record, Entries& out) {
  const auto& name = record.channels.front();
  auto& mark = open_runs_[name];
  if (record.type == Record::Type::RunStart) {
    const channel::Run none;
    last_run_ = std::max(last_run_ + 1, none.nextRun(base::unixMilliseconds(), base::randomNumber()));
    mark = {.step = Step::Begin,
            .run = last_run_,
            .writer = none.nextWriter(base::randomNumber()),
            .digest = channel::kEmptyDigest,
            .timeout_ms = kWriterTimeoutMs,
            .ttl_ms = record.ttl_ms,
            .about = record.about};
    out.push_back(channel::entryOf(name, mark));
    mark.about = {};
    return;
  }
  ++mark.count;
  mark.from = mark.to;
  if (record.type == Record::Type::RunEnd) {
    makeEnd(mark, record);
    if (mark.ttl_ms == 0 && mark.ended_ms != 0) mark.ended_ms += settings_.file_age_ms;
    out.push_back(channel::entryOf(name, mark, {}, record.data));
    open_runs_.erase(name);
    written_since_gap_.erase(name);
    return;
  }
  // A chunk is accepted only if it extends the run's body, so a chunk without data counts as one line feed.
  const auto bytes = record.data && !record.data->empty() ? std::string_view(*record.data) : "\n";
  mark.step = Step::Piece;
  mark.to += bytes.size();
  mark.digest = channel::digestOn(mark.digest, bytes);
  out.push_back(channel::entryOf(name, mark, record.event, record.data));
}

void EntryConverter::finish(Entries& out) {
  for (const auto& [name, hash] : value_hashes_) {
    out.push_back(
        entryOfEvent({.channels = {name}, .event = std::string(kRemovalEvent), .data = channel::removalData(name)}));
  }
  value_hashes_.clear();
}

}  // namespace sse::archive
