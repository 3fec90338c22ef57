#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "sse/event.h"
#include "sse/loop.h"
#include "sse/messages.h"
#include "sse/pack.h"

namespace sse {

/// Tracks the pending publishes of a transport whose event log is on a server. It decides which event is sent next and
/// which outcome each publisher receives. It does no I/O and has no timer. Each publish is identified by its *ticket*,
/// the sequence number that the node assigned to it in EventsOffered.
///
///     outbox.offer(message, now);                       // from EventsOffered
///     while (auto next = outbox.next(now)) send(*next);
///     outbox.stored(ticket, {log, 7}, false);           // the server has answered
///     outbox.delivered(7);                              // the event came back and is in the journal
///     if (auto taken = outbox.outcomes()) bus.publish(std::move(*taken));
///
/// - Events are sent in ticket order, including retries.
/// - An event is resent only if the server has certainly not stored it. If the connection breaks, a sent event is
///   *lost*: either it appears in the log, or its publisher receives an error that asks for a retry.
/// - When an input plugin has to retry an event, queued input events are rejected too, so they cannot overtake it.
/// - When a chunk of a run fails, the chunks of its channel that are queued behind it fail too, so that the log never
///   skips a part of the text. The writer resends all of them.
/// - A publisher receives the event ID once the event is in this node's journal. After the timeout `patience`, it is
///   enough that the server has stored the event.
/// - Each ticket gets exactly one outcome. Later calls with that ticket do nothing.
/// - A *pack* holds several chunks of a run in one log record (sse/pack.h). It counts as one event, with the ticket of
///   its last chunk. Its chunks succeed or fail together.
///
/// Owned by the plugin. [control]
class LogOutbox {
 public:
  struct Terms {
    std::string name;                                                 ///< the plugin's name, which prefixes errors
    Duration patience;                                                ///< the publish timeout
    std::size_t most_sent = std::numeric_limits<std::size_t>::max();  ///< maximum number of events in flight
    Duration pause = {};  ///< how long sending pauses after the server reports a temporary failure
    bool packs = false;   ///< chunks that are offered together are sent as packs
  };
  struct Next {
    std::uint64_t ticket = 0;
    EventView event;  ///< valid until the ticket has an outcome
  };
  static constexpr Duration kLate{1'000};  ///< a publish is *late* once this much time has passed since its offer

  explicit LogOutbox(Terms terms) : terms_(std::move(terms)) {}

  void offer(const EventsOffered& offered, Clock::time_point now) {
    auto ticket = offered.first - 1;
    for (std::span events(offered.batch.events); !events.empty();) {
      const std::size_t count = terms_.packs ? pack::countFitting(events) : 1;
      ticket += count;
      waiting_.insert(waiting_.end(), ticket);
      auto& publish =
          open_.emplace_hint(open_.end(), ticket, Publish{events.front(), offered.batch.storage, now, count})->second;
      if (count > 1) {
        publish.pack = pack::encode(events.first(count));
        publish.event.body = publish.pack;
        publish.event.idempotency = {};
      }
      events = events.subspan(count);
    }
  }

  /// Returns the next event to send and marks it as sent. Returns nullopt if none is queued, or if `most_sent` or
  /// `pause` prevents sending.
  [[nodiscard]] std::optional<Next> next(Clock::time_point now) {
    while (!waiting_.empty() && sent_ < terms_.most_sent && now >= paused_until_) {
      const auto place = open_.find(*waiting_.begin());
      // If the process was suspended, this can run before `expire`. Sending an expired event could undo a newer change.
      if (place->second.offered + terms_.patience < now) {
        const auto& why = place->second.problem;
        reject(place->first, notStored(why.empty() ? "it timed out waiting for storage" : why));
        continue;
      }
      if (!isBarred(place->first, place->second)) {
        change(place, State::Sent);
        return Next{place->first, place->second.event};
      }
      reject(place->first, notStored("an earlier event must be retried first"));
    }
    return std::nullopt;
  }

  /// Reports that the log has stored the event as `id`. `repeated` means that its idempotency key was a duplicate.
  void stored(std::uint64_t ticket, const Identity& id, bool repeated) {
    const auto place = open_.find(ticket);
    if (place == open_.end() || place->second.state == State::Stored) return;
    if (id.number <= delivered_) return accept(ticket, id, repeated);
    change(place, State::Stored);
    place->second.id = id;
    place->second.repeated = repeated;
    stored_.emplace(id.number, ticket);
  }

  /// Reports that the journal has received all events up to `number`, except those that the log has evicted.
  void delivered(std::uint64_t number) {
    delivered_ = number;
    while (!stored_.empty() && stored_.begin()->first <= number) {
      const auto place = open_.find(stored_.extract(stored_.begin()).mapped());
      if (place != open_.end()) accept(place->first, place->second.id, place->second.repeated);
    }
  }

  /// Reports that the server did not store a sent event. With Code::Unavailable, the event is retried. With
  /// Code::LimitReached, the publisher receives Code::Unavailable with the reason. Other codes are passed on unchanged.
  /// Returns true if the server seems unable to store anything: it is full, or it still rejects a late event.
  bool refused(std::uint64_t ticket, const Error& problem, Clock::time_point now) {
    const auto place = open_.find(ticket);
    if (place == open_.end() || place->second.state != State::Sent) return false;
    if (problem.code != Code::Unavailable) {
      const bool full = problem.code == Code::LimitReached;
      reject(ticket, full ? notStored(problem.text) : problem);
      return full;
    }
    change(place, State::Waiting);
    place->second.problem = problem.text;
    paused_until_ = now + terms_.pause;
    return place->second.offered + kLate <= now;
  }

  /// Completes a publish immediately, without waiting for the journal.
  void accept(std::uint64_t ticket, const Identity& id, bool repeated) {
    answer({.ticket = ticket, .id = id, .repeated = repeated});
  }
  void reject(std::uint64_t ticket, const Error& problem) {
    if (problem.code == Code::Unavailable) barBehind(ticket);
    barChunksBehind(ticket);
    answer({.ticket = ticket, .problem = {problem.code, terms_.name + ": " + problem.text}});
  }

  /// Reports that the connection broke after this event was sent, so it may or may not be stored.
  void lose(std::uint64_t ticket) {
    const auto place = open_.find(ticket);
    if (place == open_.end() || place->second.state != State::Sent) return;
    change(place, State::Lost);
    barBehind(ticket);
  }
  void loseAll() {
    for (const auto& each : open_) lose(each.first);
  }

  /// Rejects all lost events, so that their publishers retry. Call it when a new connection has read the log to its
  /// end, because the events that were stored have appeared by then.
  void rejectLost() {
    for (auto place = open_.begin(); place != open_.end();) {
      const auto& [ticket, publish] = *place++;
      if (publish.state == State::Lost) reject(ticket, unknown("the connection to the server broke"));
    }
  }

  /// Reports a switch to another log. Pending events that the old log stored become lost, since the new one may or may
  /// not contain them.
  void changeLog() {
    delivered_ = 0;
    stored_.clear();
    for (auto& [ticket, publish] : open_) {
      if (publish.state == State::Stored) publish.state = State::Lost;
    }
  }

  /// Completes the publishes that have timed out. `problem` explains why nothing can be sent now, and may be empty.
  void expire(Clock::time_point now, const std::string& problem) {
    while (!open_.empty() && open_.begin()->second.offered + terms_.patience <= now) {
      const auto& [ticket, publish] = *open_.begin();
      if (publish.state == State::Stored) {
        accept(ticket, publish.id, publish.repeated);
      } else if (publish.state == State::Waiting) {
        const auto& why = publish.problem.empty() ? problem : publish.problem;
        reject(ticket, notStored(why.empty() ? "too many events are waiting for storage" : why));
      } else {
        reject(ticket, unknown("the server did not respond in time" + (problem.empty() ? "" : ": " + problem)));
      }
    }
  }

  /// Returns the outcomes since the last call, to be published on the bus.
  [[nodiscard]] std::optional<EventsTaken> outcomes() {
    if (taken_.outcomes.empty()) return std::nullopt;
    return std::exchange(taken_, {});
  }

  [[nodiscard]] bool empty() const { return open_.empty(); }
  /// Returns true until the ticket has an outcome.
  [[nodiscard]] bool isOpen(std::uint64_t ticket) const { return open_.contains(ticket); }
  /// Returns the number of events that an open ticket represents. If it is above 1, the event's body is a pack.
  [[nodiscard]] std::size_t countOf(std::uint64_t ticket) const { return open_.at(ticket).count; }
  /// Returns the EventView::idempotency of a publish, or an empty view once it has an outcome.
  [[nodiscard]] std::string_view idempotency(std::uint64_t ticket) const {
    const auto place = open_.find(ticket);
    return place == open_.end() ? std::string_view() : place->second.event.idempotency;
  }
  /// Returns the ticket of the first in-flight event for which `fits` returns true, or 0 if there is none.
  [[nodiscard]] std::uint64_t findSent(const std::function<bool(const EventView&)>& fits) const {
    const auto place = std::ranges::find_if(
        open_, [&fits](const auto& each) { return each.second.state == State::Sent && fits(each.second.event); });
    return place == open_.end() ? 0 : place->first;
  }
  /// Returns true if an event offered at least kLate ago is stored but has not reached the journal. The log may have
  /// evicted it.
  [[nodiscard]] bool isOverdue(Clock::time_point now) const {
    return std::ranges::any_of(stored_, [&](const auto& each) {
      const auto place = open_.find(each.second);
      return place != open_.end() && place->second.offered + kLate <= now;
    });
  }

 private:
  enum class State : std::uint8_t { Waiting, Sent, Lost, Stored, Answered };
  struct Publish {
    EventView event;
    std::shared_ptr<const void> storage;
    Clock::time_point offered;
    std::size_t count;
    std::string pack = {};
    State state = State::Waiting;
    Identity id = {};
    bool repeated = false;
    std::string problem = {};  ///< the reason for the server's last rejection

    [[nodiscard]] bool hasChunks() const { return count > 1 || event.isPiece(); }
  };
  using Open = std::map<std::uint64_t, Publish>;

  static Error notStored(const std::string& why) { return {Code::Unavailable, "the event is not stored: " + why}; }
  static Error unknown(const std::string& why) {
    return {Code::Unavailable, why + "; the event may be stored, so retry with the same Idempotency-Key"};
  }

  void barBehind(std::uint64_t ticket) {
    const auto place = open_.find(ticket);
    if (place != open_.end() && place->second.event.isOfInput()) barred_ = std::max(barred_, open_.rbegin()->first);
  }

  void barChunksBehind(std::uint64_t ticket) {
    const auto place = open_.find(ticket);
    if (place == open_.end() || !place->second.hasChunks()) return;
    chunks_barred_upto_ = open_.rbegin()->first;
    barred_chunks_.insert_or_assign(std::string(place->second.event.channel), chunks_barred_upto_);
  }

  [[nodiscard]] bool isBarred(std::uint64_t ticket, const Publish& publish) const {
    if (!publish.hasChunks()) return ticket <= barred_ && publish.event.isOfInput();
    const auto barred = barred_chunks_.find(publish.event.channel);
    return barred != barred_chunks_.end() && ticket <= barred->second;
  }

  /// Sets the state of a publish, and updates `waiting_` and `sent_` to match.
  void change(Open::iterator place, State state) {
    const auto before = std::exchange(place->second.state, state);
    if (before == State::Waiting) waiting_.erase(place->first);
    if (before == State::Sent) --sent_;
    if (state == State::Waiting) waiting_.insert(place->first);
    if (state == State::Sent) ++sent_;
  }

  void answer(EventsTaken::Outcome outcome) {
    const auto place = open_.find(outcome.ticket);
    if (place == open_.end()) return;
    change(place, State::Answered);
    for (std::size_t back = place->second.count - 1; back > 0; --back) {
      auto& earlier = taken_.outcomes.emplace_back(outcome);
      earlier.ticket -= back;
      if (earlier.id.number != 0) earlier.id.number -= back;
    }
    open_.erase(place);
    if (open_.empty() || open_.begin()->first > chunks_barred_upto_) barred_chunks_.clear();
    taken_.outcomes.push_back(std::move(outcome));
  }

  Terms terms_;
  Open open_;                        ///< publishes without an outcome, by ticket, so the oldest comes first
  std::set<std::uint64_t> waiting_;  ///< tickets of the events that are waiting to be sent
  std::size_t sent_ = 0;
  std::uint64_t barred_ = 0;                            ///< input events up to this ticket are rejected, not sent
  std::multimap<std::uint64_t, std::uint64_t> stored_;  ///< tickets of stored but undelivered events, by event number
  std::uint64_t delivered_ = 0;
  /// By channel, the ticket up to which chunks are rejected instead of sent.
  std::map<std::string, std::uint64_t, std::less<>> barred_chunks_;
  std::uint64_t chunks_barred_upto_ = 0;  ///< the highest of those tickets
  Clock::time_point paused_until_;
  EventsTaken taken_;
};

}  // namespace sse
