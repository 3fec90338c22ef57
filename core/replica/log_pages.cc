#include "replica/log_pages.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <span>
#include <unordered_map>
#include <utility>

#include "base/clock.h"
#include "channel/entry.h"
#include "channel/patterns/selection.h"
#include "replica/last_messages.h"
#include "sse/channel_pattern.h"

namespace sse::replica {
namespace {

/// Every page reports how far the log has evicted events, and a page of an empty channel is the cheapest to read.
constexpr const char* kEmptyChannel = "sse-cluster-no-channel";

/// Returns true if the list has a pattern, which requires scanning the events of all channels.
bool isSearch(const std::vector<std::string>& channels) {
  return std::ranges::any_of(channels, ChannelPattern::isName);
}

/// Returns the channels to request from the transport, which supports no pattern except kEveryChannel.
std::vector<std::string> withoutPatterns(const std::vector<std::string>& channels) {
  if (!isSearch(channels)) return channels;
  return {std::string(kEveryChannel)};
}

/// Returns whether an event from a scan of all channels belongs to the selection, or nullopt if the time for pattern
/// matching has run out. Patterns never select an event that is addressed to a single client.
std::optional<bool> isFor(const channel::Selection& channels, const EventView& event) {
  if (!channels.hasPatterns() || event.channel.empty()) return true;
  if (!channel::isForViews(event.kind)) return channels.hasByName(event.channel);
  auto found = channels.tryHas(event.channel);
  forEachName(event.more_channels, [&](std::string_view name) {
    if (found == true) return;
    if (const auto has = channels.tryHas(name); has != false) found = has;
  });
  return found;
}

/// Sets `deleted` and `first_missing` of a page that scans all channels after the position `after`.
void findDeletions(const channel::Selection& channels, std::span<const EventView> events, std::uint64_t base,
                   std::uint64_t after, LogPages::Page& page) {
  channel::DeletedRange missing;
  std::uint64_t previous = std::max(after, page.lost);
  for (const auto& event : events) {
    const std::uint64_t position = base + event.id.number;
    if (position > page.upto) break;
    if (position > previous + 1 && event.kind != EventKind::Hole) {
      if (missing.first == 0) missing.first = previous + 1;
      missing.last = position - 1;
    }
    previous = std::max(previous, position);
    if (event.kind != EventKind::DeleteChannel || channels.tryHas(event.channel) == false) continue;
    missing.deletion = position;
    page.deleted.emplace_back(event.channel, missing);
  }
  page.first_missing = missing.first == 0 && previous < page.upto ? previous + 1 : missing.first;
}

}  // namespace

LogPages::LogPages(const channel::PositionNames& names, Bus& bus, Loop& control, Metrics& metrics)
    : names_(names),
      bus_(bus),
      control_(control),
      pages_(metrics.counter("sse_log_pages_total", "reads of the event log")),
      failed_(metrics.counter("sse_log_pages_failed_total", "failed reads of the event log")),
      durations_(metrics.histogram("sse_log_read_seconds",
                                   "duration of reads of the event log, excluding the time in the queue")),
      queue_("reads", {kMaxInFlight, kMaxQueued}, control, metrics) {
  subscriptions_.push_back(bus.subscribe<OlderEventsRead>([this](const OlderEventsRead& message) { onPage(message); }));
  subscriptions_.push_back(bus.subscribe<LogChanged>([this](const LogChanged&) { searches_.clear(); }));
  subscriptions_.push_back(bus.subscribe<PeerEvents>([this](const PeerEvents& message) { noteDeletions(message); }));
}

void LogPages::limitBytes(MemoryLimits limits) {
  max_scan_bytes_ = limits.scans;
  evictSearches();
  max_pages_ = std::clamp(limits.reads / kPageBytes, kMinInFlight, kMaxInFlight);
  updateMaxInFlight();
}

void LogPages::updateMaxInFlight() {
  queue_.setMaxRunning(max_pages_ - std::min(max_pages_, charged_bytes_ / kPageBytes));
}

void LogPages::charge(Page& page) {
  if (page.entries.empty()) return;
  const channel::Entry* key = page.entries.back().get();
  page.charge = charges_[key].lock();
  if (page.charge) return;
  std::size_t bytes = 0;
  for (const auto& entry : page.entries) bytes += entry->footprint();
  const auto release = [this, key, bytes] {
    // Another page may have been charged under this key since the release was posted.
    if (charges_[key].expired()) charges_.erase(key);
    charged_bytes_ -= bytes;
    updateMaxInFlight();
  };
  page.charge = std::shared_ptr<void>(this, [&control = control_, release](void*) { control.post(release); });
  charges_[key] = page.charge;
  charged_bytes_ += bytes;
  updateMaxInFlight();
}

void LogPages::noteDeletions(const PeerEvents& message) {
  if (searches_.empty() && in_flight_.empty()) return;
  for (const auto& event : message.batch.events) {
    if (event.kind == EventKind::Hole) searches_.clear();
    if (event.kind != EventKind::DeleteChannel) continue;
    searches_.clear();
    if (!in_flight_.empty()) deletions_.push_back({std::string(event.channel), event.id.number, last_ticket_});
  }
}

void LogPages::forgetDeletions() {
  const auto oldest_ticket = in_flight_.empty() ? UINT64_MAX : in_flight_.begin()->first;
  while (!deletions_.empty() && deletions_.front().last_ticket < oldest_ticket) deletions_.pop_front();
}

bool LogPages::hasDeletedEvents(const OlderEventsRead& page) const {
  std::unordered_map<std::string_view, std::uint64_t> deleted;
  for (const auto& deletion : deletions_) {
    if (deletion.last_ticket >= page.ticket) deleted[deletion.channel] = deletion.number;
  }
  if (deleted.empty()) return false;
  return std::ranges::any_of(page.batch.events, [&](const EventView& event) {
    bool found = false;
    const auto check = [&](std::string_view channel) {
      const auto deletion = deleted.find(channel);
      found = found || (deletion != deleted.end() && event.id.number < deletion->second);
    };
    check(event.channel);
    forEachName(event.more_channels, check);
    return found;
  });
}

void LogPages::beforeLast(std::vector<std::string> channels, std::size_t count, std::uint64_t head,
                          std::function<void(std::optional<std::uint64_t> position)> done,
                          channel::Requester requester) {
  const auto base = names_.base();
  if (isSearch(channels)) {
    auto read_page = [this, requester](std::uint64_t after, std::uint64_t until, Done on_page) {
      add({.wanted = {{std::string(kEveryChannel)}, after, until, requester},
           .done = {std::move(on_page)},
           .unfiltered = true});
    };
    return std::make_shared<LastMessages>(base, std::move(read_page), std::move(done))->find(count, head);
  }
  auto first = [done = std::move(done)](const Page& page) {
    done(page.failed ? std::nullopt : std::optional(page.upto));
  };
  add({{std::move(channels), base, head, std::move(requester)}, {std::move(first)}, count});
}

/// The log returns the number before its newest event, so 0 means either one event or none. The difference matters only
/// if the journal is empty, in which case a second query checks whether the first event exists.
void LogPages::newest(std::uint64_t head, std::function<void(std::optional<std::uint64_t> position)> done) {
  auto report = [this, head, done = std::move(done)](const Page& page) {
    if (page.failed) return done(std::nullopt);
    if (page.upto > names_.base()) return done(page.upto + 1);
    if (head > names_.base()) return done(head);
    reaches(head + 1, [head, done](bool reached) { done(reached ? head + 1 : head); });
  };
  Wanted wanted{{std::string(kEveryChannel)}, head, kNever};
  add({.wanted = std::move(wanted),
       .done = {std::move(report)},
       .last = 1,
       .timeout = kCatchUpTimeout,
       .priority = Priority::Urgent});
}

void LogPages::probe(std::uint64_t head, std::function<void(std::optional<std::uint64_t> position)> done) {
  auto report = [this, head, done = std::move(done)](const Page& page) {
    if (page.failed) return done(std::nullopt);
    done(page.upto > names_.base() ? page.upto + 1 : head);
  };
  Wanted wanted{{std::string(kEveryChannel)}, head, kNever};
  add({.wanted = std::move(wanted),
       .done = {std::move(report)},
       .last = 1,
       .counted = false,
       .priority = Priority::Urgent});
}

void LogPages::begins(std::uint64_t known, std::uint64_t head, std::function<void(std::uint64_t position)> done) {
  auto report = [known, done = std::move(done)](const Page& page) {
    done(page.failed ? known : std::max(known, page.lost));
  };
  Wanted wanted{{kEmptyChannel}, known, head};
  add({.wanted = std::move(wanted), .done = {std::move(report)}, .counted = false});
}

void LogPages::keepsAfter(std::uint64_t position, std::function<void(std::optional<bool> keeps)> done,
                          channel::Requester requester) {
  auto report = [this, position, done = std::move(done)](const Page& page) {
    done(page.failed ? std::nullopt : std::optional(page.lost <= position && !find_hole_(position + 1)));
  };
  add({.wanted = {{kEmptyChannel}, position, position + 1, std::move(requester)},
       .done = {std::move(report)},
       .timeout = kCatchUpTimeout});
}

void LogPages::reaches(std::uint64_t position, std::function<void(bool reaches)> done, channel::Requester requester) {
  if (position >= kNever) return done(false);
  auto on_page = [this, position, requester, done = std::move(done)](const Page& page) {
    if (page.failed || !page.entries.empty()) return done(true);
    if (page.upto >= kNever) return done(false);
    // The page may be empty only because its events were deleted, so compare `position` with the log's newest event.
    auto on_end = [position, done](const Page& end) { done(end.failed || end.upto + 1 >= position); };
    add({{{std::string(kEveryChannel)}, names_.base(), kNever, requester}, {std::move(on_end)}, 1, kShortTimeout});
  };
  add({.wanted = {{std::string(kEveryChannel)}, position - 1, kNever, std::move(requester)},
       .done = {std::move(on_page)},
       .timeout = kShortTimeout,
       .unfiltered = true});
}

void LogPages::add(Request request) {
  const auto kept = std::make_shared<Request>(std::move(request));
  control_.post([this, kept] {
    if (!share(*kept)) enqueue(kept);
  });
}

/// Queued reads are not shared, because one user would then have to wait for another's turn.
void LogPages::enqueue(const std::shared_ptr<Request>& request) {
  const auto start = [this, request](const FairQueue::Key& lane) {
    if (share(*request)) return false;
    request->lane = lane;
    send(std::move(*request));
    return true;
  };
  const auto drop = [this, request] {
    if (request->counted && !request->wanted.requester.hasLeft()) failed_.add();
    request->done.front()({.failed = true});
  };
  queue_.add({request->wanted.requester, request->max_wait.value_or(request->timeout), start, drop, request->priority});
}

bool LogPages::share(Request& request) {
  const auto& [channels, after, until, requester] = request.wanted;
  if (request.last > 0 || request.unfiltered || !isSearch(channels)) return false;
  for (const auto& [found_in, found_after, found, bytes] : searches_) {
    if (found_in != channels || after < found_after || after >= found.upto) continue;
    Page page{.upto = found.upto, .lost = found.lost > after ? found.lost : 0};
    std::ranges::copy_if(found.entries, std::back_inserter(page.entries),
                         [&](const auto& entry) { return entry->position() > after; });
    std::ranges::copy_if(found.deleted, std::back_inserter(page.deleted),
                         [&](const auto& each) { return each.second.deletion > after; });
    page.first_missing = found.first_missing != 0 ? std::max(found.first_missing, after + 1) : 0;
    request.done.front()(page);
    return true;
  }
  const auto join = [&](Request& other) {
    const bool same = other.last == 0 && !other.unfiltered && other.wanted.after == after;
    if (!same || other.wanted.channels != channels || other.done.size() >= kMaxSharing) return false;
    other.done.push_back(std::move(request.done.front()));
    return true;
  };
  return std::ranges::any_of(in_flight_, [&](auto& sent) { return join(sent.second); });
}

void LogPages::remember(const Wanted& wanted, const Page& page) {
  std::size_t bytes = 0;
  for (const auto& entry : page.entries) bytes += entry->footprint();
  for (const auto& each : page.deleted) bytes += sizeof(each) + each.first.size();
  const auto goes_on = [&](const Search& search) {
    return search.channels == wanted.channels && search.found.upto == wanted.after;
  };
  const auto known = std::ranges::find_if(searches_, goes_on);
  if (known != searches_.end() && known->bytes + bytes <= kMaxSearchBytes) {
    known->found.entries.insert(known->found.entries.end(), page.entries.begin(), page.entries.end());
    known->found.deleted.insert(known->found.deleted.end(), page.deleted.begin(), page.deleted.end());
    if (known->found.first_missing == 0) known->found.first_missing = page.first_missing;
    known->found.upto = page.upto;
    known->found.lost = std::max(known->found.lost, page.lost);
    known->bytes += bytes;
    searches_.splice(searches_.begin(), searches_, known);
  } else {
    if (known != searches_.end()) searches_.erase(known);
    searches_.push_front({wanted.channels, wanted.after, page, bytes});
  }
  evictSearches();
  forget_ = control_.after(kSearchLifetime, [this] { searches_.clear(); });
}

/// Keeps the newest scan whatever its size, because a crowd with one pattern would otherwise repeat every read.
void LogPages::evictSearches() {
  std::size_t bytes = 0;
  for (const auto& search : searches_) bytes += search.bytes;
  while (searches_.size() > kMaxSearches || (searches_.size() > 1 && bytes > max_scan_bytes_)) {
    bytes -= searches_.back().bytes;
    searches_.pop_back();
  }
}

void LogPages::send(Request request) {
  const auto ticket = ++last_ticket_;
  auto& sent = in_flight_[ticket] = std::move(request);
  sent.sent_at = control_.now();
  sent.timer = control_.after(sent.timeout, [this, ticket] { complete(ticket, {.failed = true}); });
  forgetDeletions();
  const auto after = names_.nameOf(sent.wanted.after).number;
  const auto until = names_.nameOf(sent.wanted.until).number;
  bus_.publish(OlderEventsWanted{ticket, withoutPatterns(sent.wanted.channels), after, until, sent.last});
}

/// The read fails if the log was replaced after the request, because the old log's numbers no longer map to positions.
void LogPages::onPage(const OlderEventsRead& message) {
  const auto sent = in_flight_.find(message.ticket);
  if (sent == in_flight_.end()) return;
  auto& until = sent->second.wanted.until;
  const auto hole = !message.failed && sent->second.last == 0 ? find_hole_(until) : std::nullopt;
  if (hole || hasDeletedEvents(message)) {
    until = hole.value_or(until);
    sent->second.timer.cancel();
    return send(std::move(in_flight_.extract(sent).mapped()));
  }
  const auto& request = sent->second;
  Page page;
  page.failed = message.failed || request.wanted.after < names_.base();
  page.upto = std::min(names_.base() + message.upto, request.wanted.until);
  page.lost = message.lost > 0 ? std::min(names_.base() + message.lost, page.upto) : 0;
  const channel::Selection channels(request.wanted.channels);
  for (const auto& event : message.batch.events) {
    const auto passes = request.unfiltered ? true : isFor(channels, event);
    if (passes == false) continue;
    const auto position = names_.positionOf(event.id);
    page.failed = page.failed || !position;
    if (!position) continue;
    if (!passes) {
      // Matching ran out of time, so the next page starts with this event. If the event used up the time of a whole
      // page by itself, it is treated as lost.
      const bool is_first = &event == &message.batch.events.front();
      page.upto = is_first ? *position : *position - 1;
      page.lost = is_first ? *position : std::min(page.lost, page.upto);
      break;
    }
    page.entries.push_back(channel::Entry::make(event, position));
  }
  const bool plain = request.last == 0 && !request.unfiltered;
  if (plain && !page.failed && isSearch(request.wanted.channels)) {
    findDeletions(channels, message.batch.events, names_.base(), request.wanted.after, page);
    remember(request.wanted, page);
  }
  complete(message.ticket, page);
}

void LogPages::complete(std::uint64_t ticket, const Page& page) {
  const auto request = in_flight_.extract(ticket);
  if (!request) return;
  const auto took_us = base::microseconds(control_.now()) - base::microseconds(request.mapped().sent_at);
  durations_.observe(static_cast<std::uint64_t>(took_us));
  if (request.mapped().counted) (page.failed ? failed_ : pages_).add();
  for (const auto& done : request.mapped().done) done(page);
  forgetDeletions();
  queue_.release(request.mapped().lane);
}

}  // namespace sse::replica
