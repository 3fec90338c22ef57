#include "api/export/export_scan.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "archive/from_entry.h"
#include "base/clock.h"
#include "base/tag.h"
#include "sse/units.h"

namespace sse::api {

ExportScan::ExportScan(channel::Journal& journal, std::string node_version)
    : journal_(journal), node_version_(std::move(node_version)) {}

Scan::Need ExportScan::need() const {
  if (phase_ == Phase::Start || phase_ == Phase::HistoryRead) return {Need::Kind::CatchUp};
  return log_->need();
}

Scan::Status ExportScan::status() const {
  Status status{.finished = phase_ == Phase::Finished, .percent = phase_ == Phase::Start ? 0U : 100U};
  if (phase_ == Phase::History) status.percent = snapshot_ ? snapshot_->percent() : log_->percent();
  status.durable_streams = snapshot_ ? snapshot_->durableStreams() : streams_.size();
  if (evicted_) {
    const auto total = history_end_ - first_written_ + 1;
    status.evicted_percent = static_cast<unsigned>((100 * *evicted_ + total - 1) / total);
  }
  return status;
}

Result<void> ExportScan::advance(const LogPage& page, std::string& out) {
  std::string lines;
  if (auto done = step(page, lines); !done) return done;
  checksum_.add(lines);
  out += lines;
  if (phase_ == Phase::Finished) out += checksum_.trailer();
  return {};
}

Result<void> ExportScan::step(const LogPage& page, std::string& out) {
  switch (phase_) {
    case Phase::Start: start(out); break;
    case Phase::History:
      if (!log_->atEnd()) return writeLogPage(page, out);
      if (snapshot_ && !snapshot_->empty()) {
        writeSnapshot(out);
      } else {
        phase_ = Phase::HistoryRead;
      }
      break;
    case Phase::HistoryRead:
      log_->extend();
      phase_ = Phase::Deletions;
      break;
    case Phase::Deletions: return log_->atEnd() ? collectValues() : writeLogPage(page, out);
    case Phase::Values: writeValues(out); break;
    case Phase::Finished: break;
  }
  return {};
}

void ExportScan::start(std::string& out) {
  archive::Header header{.created_ms = base::unixMilliseconds(), .node_version = node_version_};
  if (const auto* values = journal_.values()) header.value_groups = values->groups().names();
  out += archive::lineOf(header);
  log_.emplace(journal_);
  history_end_ = log_->need().until;
  if (!journal_.names().followsLog()) snapshot_.emplace(journal_);
  phase_ = Phase::History;
}

void ExportScan::writeSnapshot(std::string& out) {
  while (!snapshot_->empty() && out.size() < kStepBytes) writeEntry(*snapshot_->take(), out);
}

Result<void> ExportScan::writeLogPage(const LogPage& page, std::string& out) {
  const auto after = log_->need().after;
  const bool is_overtaken = log_->isOvertaken(page);
  if (auto passed = log_->pass(page); !passed) return passed;
  if (is_overtaken) skipEvicted(after, page.lost, out);
  for (const auto& entry : page.entries) {
    if (phase_ == Phase::Deletions) {
      if (entry->kind() == EventKind::DeleteChannel) writeDeletion(*entry, out);
    } else if (archive::isEdit(*entry)) {
      countStream(*entry);
    } else if (entry->position() > page.lost && runs_->accepts(entry)) {
      if (runs_->needsGapBefore(*entry))
        writeEntry(*channel::Entry::make(Loss{std::string(entry->channel()), {}}), out);
      if (runs_->endsVerifiedRun(*entry)) out += archive::lineOf(archive::Record::verification(entry->channel()));
      writeEntry(*entry, out);
    }
  }
  return {};
}

/// Writes a gap record for events that were evicted before the scan could read them. This is also needed in
/// Phase::Deletions: an evicted event may have been a deletion, which left only part of its channel in the file.
void ExportScan::skipEvicted(std::uint64_t after, std::uint64_t upto, std::string& out) {
  // Any run may have begun or ended among the evicted events, so discard what the filter knows about runs.
  runs_.emplace(journal_.runs());
  if (first_written_ == 0) return;
  evicted_ = evicted_.value_or(0) + (phase_ == Phase::History ? upto - after : 0);
  if (!std::exchange(ends_with_gap_, true)) out += archive::lineOf(archive::Record{.type = archive::Record::Type::Gap});
}

void ExportScan::writeEntry(const channel::Entry& entry, std::string& out) {
  if (entry.kind() == EventKind::DeleteChannel || isInternalChannel(entry.channel())) return;
  const auto record = archive::recordOf(entry);
  if (!record) return;
  out += archive::lineOf(*record);
  if (first_written_ == 0) first_written_ = entry.position();
  ends_with_gap_ = false;
}

void ExportScan::writeDeletion(const channel::Entry& entry, std::string& out) {
  if (isInternalChannel(entry.channel())) return;
  streams_.erase(base::hashName(entry.channel()));
  if (const auto record = archive::recordOf(entry)) out += archive::lineOf(*record);
}

/// Updates the set of existing Durable Streams. The event log keeps an expired stream until somebody requests it, so
/// the expiry time in the newest Edit decides whether the stream still exists.
void ExportScan::countStream(const channel::Entry& edit) {
  const auto mark = channel::parseMark(edit.idempotency());
  auto values = channel::valuesIn(std::get<channel::EditMark>(mark).values);
  const auto kept_until = parseNumber<std::int64_t>(values[channel::kKeptUntil]);
  if (kept_until && *kept_until < base::unixMilliseconds() / 1000) {
    streams_.erase(base::hashName(edit.channel()));
  } else {
    streams_.insert(base::hashName(edit.channel()));
  }
}

Result<void> ExportScan::collectValues() {
  auto values = snapshotOfValues(journal_);
  if (!values) return values.error();
  values_ = std::move(values).value();
  std::ranges::reverse(values_);
  phase_ = Phase::Values;
  return {};
}

void ExportScan::writeValues(std::string& out) {
  for (; !values_.empty() && out.size() < kStepBytes; values_.pop_back()) {
    const auto& value = *values_.back();
    if (!isInternalChannel(value.channel())) out += archive::lineOf(archive::valueRecordOf(value));
  }
  if (values_.empty()) phase_ = Phase::Finished;
}

}  // namespace sse::api
