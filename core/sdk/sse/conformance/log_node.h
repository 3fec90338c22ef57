#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sse/conformance/fake_journal.h"
#include "sse/conformance/instance.h"
#include "sse/messages.h"
#include "sse/transport.h"

namespace sse::conformance {

/// Simulates the node that hosts a persistent transport. It *offers* events, which asks the transport to store them,
/// requests reads, and records the responses. Each offered event and each read has a *ticket*, a number that identifies
/// its response. An event is *delivered* when the transport passes it from the event log to the node as PeerEvents.
///
/// A response that is malformed, or missing after Subject::timeout, fails the check. Owned by one check and used on its
/// thread.
class LogNode {
 public:
  using Entry = FakeJournal::Entry;
  using Outcome = EventsTaken::Outcome;

  /// The combined result of a read that the transport may have returned in several pages.
  struct Read {
    std::vector<Entry> events;
    std::uint64_t lost = 0;  ///< the highest event number that a page reported as evicted
  };

  LogNode(Check& check, const Subject& subject, const std::string& name);

  /// Starts the transport and waits until it has read the log and is ready. Returns whether that succeeded.
  bool run();
  /// Starts this node and `other`. From now on, waiting on either node also runs the other, so destroy them together.
  bool runWith(LogNode& other);
  void stop() { instance_.stop(); }
  /// Runs the node until `done` returns true. Returns false after the timeout.
  bool await(const std::function<bool()>& done);
  /// Returns those of `entries` that the transport supports.
  [[nodiscard]] std::vector<Entry> carried(std::vector<Entry> entries);

  /// Offers events in one message, without waiting. Returns the first ticket.
  std::uint64_t submit(const std::vector<Entry>& entries);
  /// Waits for the outcomes of `count` tickets. Returns those that arrived in time.
  std::vector<Outcome> outcomes(std::uint64_t first_ticket, std::size_t count);
  std::vector<Outcome> offer(const std::vector<Entry>& entries) { return outcomes(submit(entries), entries.size()); }
  /// Offers events, sets their IDs, and waits until they are delivered. Fails the check unless all are stored.
  bool store(std::vector<Entry>& entries);
  /// Waits until the event with this number has been delivered.
  bool reach(std::uint64_t number);

  /// Requests one page. The result is valid until the next request, and null if the read failed.
  const OlderEventsRead* page(OlderEventsWanted wanted);
  /// Reads all pages of a range.
  Read read(const std::vector<std::string>& channels, std::uint64_t after, std::uint64_t until);
  std::vector<Entry> older(const std::string& channel, std::uint64_t after, std::uint64_t until) {
    return read({channel}, after, until).events;
  }
  /// Finds the newest event up to `until` that is on `channel` or is a broadcast. Returns the position just before it.
  std::optional<std::uint64_t> beforeNewest(const std::string& channel, std::uint64_t until);

  [[nodiscard]] Instance& instance() { return instance_; }
  /// These two return the event log's epoch and the event number after which delivery began, as the transport last
  /// reported them with LogChanged::State::Entered.
  [[nodiscard]] const Tag& log() const { return entered_.log; }
  [[nodiscard]] std::uint64_t enteredAfter() const { return entered_.after; }
  /// The delivered events, in their order.
  [[nodiscard]] const std::vector<Entry>& events() const { return events_; }
  /// The number of events that were acknowledged before they were delivered.
  [[nodiscard]] std::size_t earlyAcknowledgements() const { return early_acknowledgements_; }

 private:
  void onLogChanged(const LogChanged& message);
  void onEvents(const PeerEvents& message);
  void onTaken(const EventsTaken& message);
  [[nodiscard]] std::uint64_t head() const { return events_.empty() ? 0 : events_.back().id.number; }

  Instance instance_;
  Instance* other_ = nullptr;
  Duration timeout_;
  std::uint64_t last_ticket_ = 0;
  std::map<std::uint64_t, Outcome> outcomes_;
  std::vector<Entry> events_;
  std::optional<OlderEventsRead> page_;
  LogChanged entered_;
  bool current_ = false;
  std::size_t early_acknowledgements_ = 0;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::conformance
