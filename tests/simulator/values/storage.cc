#include "simulator/values/storage.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/tag.h"

namespace sse::simulator::values {

Storage::Storage(Rng& rng) : rng_(rng), counts_versions_(rng.chance(40)) { startEpoch(); }

void Storage::startEpoch() {
  epoch_ = base::tagFromBits(rng_.next());
  since_ = data_.last;
  rng_.trace("the log has the epoch ", text(epoch_), " since ", since_);
}

void Storage::noteSeen(const Identity& newest) {
  const auto has = [&](const NumberRange& range) {
    return range.after < newest.number && newest.number <= range.before;
  };
  if (newest.origin == epoch_ && std::ranges::any_of(restarts_, has)) startEpoch();
}

LogRangesSkipped Storage::skipped() const {
  LogRangesSkipped skipped{epoch_, restarts_};
  std::erase_if(skipped.ranges, [this](const NumberRange& range) { return range.before <= since_; });
  return skipped;
}

std::uint64_t Storage::beforeNewest(std::size_t count) const {
  if (data_.events.size() <= count) return data_.trimmed;
  return std::max(data_.trimmed, std::next(data_.events.rbegin(), static_cast<std::ptrdiff_t>(count))->first);
}

Identity Storage::append(const channel::EntryRef& entry) {
  data_.events[++data_.last] = entry;
  rng_.trace("event ", data_.last, ": ", entry->channel(), " ", entry->body().substr(0, entry->body().find('\n')));
  return {epoch_, data_.last};
}

std::vector<EventView> Storage::eventsAfter(std::uint64_t after, std::size_t count) const {
  std::vector<EventView> events;
  auto next = data_.events.upper_bound(std::max(after, data_.trimmed));
  for (; next != data_.events.end() && events.size() < count; ++next) {
    events.push_back(next->second->view());
    events.back().id = {epoch_, next->first};
  }
  return events;
}

OlderEventsRead Storage::read(const OlderEventsWanted& request) const {
  OlderEventsRead page{.ticket = request.ticket};
  if (request.last > 0) {
    if (!eventsAfter(0, 1).empty()) page.upto = data_.events.rbegin()->first - 1;
    return page;
  }
  page.upto = request.until;
  page.lost = data_.trimmed;
  for (const auto& [after, before] : failovers_) {
    if (page.upto <= after || page.upto >= before) continue;
    if (request.after < after) {
      page.upto = after;
    } else {
      page.lost = page.upto;
    }
  }
  const auto count = 1 + rng_.below(12);
  const auto events = eventsAfter(request.after, count);
  if (events.size() == count) page.upto = std::min(page.upto, events.back().id.number);
  std::ranges::copy_if(events, std::back_inserter(page.batch.events), [&](const EventView& event) {
    const auto matches = [&](const auto& name) { return name == kEveryChannel || name == event.channel; };
    return event.id.number <= page.upto && (event.channel.empty() || std::ranges::any_of(request.channels, matches));
  });
  return page;
}

std::string Storage::version() const {
  return std::to_string(run_) + " " + (counts_versions_ ? std::to_string(version_) : data_.copy.state);
}

CopyAnswered Storage::read(const CopyWanted& request) const {
  if (!request.rows_from) return {.ticket = request.ticket, .state = data_.copy.state, .version = version()};
  CopyAnswered response{request.ticket};
  const auto& rows = data_.copy.rows;
  auto next = rows.lower_bound(*request.rows_from);
  for (auto count = 1 + rng_.below(4); count > 0 && next != rows.end(); --count, ++next) {
    response.rows.push_back({next->first, next->second});
  }
  if (next != rows.end()) response.next = next->first;
  return response;
}

CopyAnswered Storage::save(const CopyOffered& request) {
  if (request.version != version()) return {request.ticket, Error{Code::Conflict, "another node has saved"}};
  if (is_full) return {request.ticket, Error{Code::System, "storage is full"}};
  for (const auto& row : request.rows) {
    rng_.trace("  row ", row.channel, " ", row.bytes.substr(0, row.bytes.find('\n')));
    if (row.bytes.empty()) {
      data_.copy.rows.erase(row.channel);
    } else {
      data_.copy.rows[row.channel] = row.bytes;
    }
  }
  data_.copy.state = request.state;
  ++writes_;
  ++version_;
  auto line = request.state;
  std::ranges::replace(line, '\n', '|');
  rng_.trace("  state ", line);
  return {request.ticket};
}

void Storage::trim(std::uint64_t upto) {
  const auto next = data_.events.upper_bound(upto);
  if (next != data_.events.begin()) data_.trimmed = std::max(data_.trimmed, std::prev(next)->first);
  rng_.trace("the log is trimmed up to ", data_.trimmed);
}

void Storage::replaceCopy(Copy copy) {
  data_.copy = std::move(copy);
  ++version_;
}

void Storage::recover(Recovery how, Data data) {
  const NumberRange range{data.last, data_.last + 1000};
  rng_.trace("storage goes back from ", data_.last, " to ", data.last);
  data_ = std::move(data);
  ++run_;
  if (how == Recovery::Restore) return startEpoch();
  data_.last = range.before;
  if (how == Recovery::Restart) return restarts_.push_back(range);
  failovers_.push_back(range);
  EventView hole;
  hole.kind = EventKind::Hole;
  append(channel::Entry::make(hole));
}

}  // namespace sse::simulator::values
