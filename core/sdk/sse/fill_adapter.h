#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "sse/bus.h"
#include "sse/event.h"
#include "sse/journal.h"
#include "sse/messages.h"

namespace sse {

/// Converts the deprecated FillChanged and FloorsReceived into SyncChanged, PeerEvents and PeerCaught. Plugins do not
/// need it: it sits between the bus and the journal, both in a node and in conformance::ClusterNode.
///
/// A *fill* is the transfer of a peer's history. It reports its lost ranges after its events, but a node needs the
/// ranges first. The adapter therefore buffers a fill until it ends. An interrupted fill is discarded, since the
/// transport will request all of it again. If the buffer exceeds Journal::budget, its oldest events become a lost
/// range. All other PeerEvents are forwarded immediately.
///
/// Owned by the journal's owner and used on the control thread. The bus and the journal must outlive it.
class FillAdapter {
 public:
  /// Receives the converted messages. It is called directly, because on the bus the peer's newer events would overtake
  /// the fill.
  struct Receiver {
    std::function<void(const PeerEvents&)> take;
    std::function<void(const PeerCaught&)> caught;
  };

  FillAdapter(Bus& bus, const Journal& journal, Receiver receiver)
      : bus_(bus),
        journal_(journal),
        receiver_(std::move(receiver)),
        on_events_(bus.subscribe<PeerEvents>([this](const PeerEvents& message) { onEvents(message); })),
        on_floors_(bus.subscribe<FloorsReceived>([this](const FloorsReceived& message) { onFloors(message.floors); })),
        on_fill_(bus.subscribe<FillChanged>([this](const FillChanged& message) { onFill(message); })) {}
  FillAdapter(const FillAdapter&) = delete;
  FillAdapter& operator=(const FillAdapter&) = delete;

  /// Returns true from the start of a fill until it is delivered or interrupted.
  [[nodiscard]] bool running() const { return fill_.has_value(); }

 private:
  struct Fill {
    FillChanged begun;
    std::deque<PeerEvents> parts = {};
    std::size_t bytes = 0;  ///< total size of `parts`
    std::vector<Loss> losses = {};
    std::map<Tag, std::uint64_t> lost_anywhere = {};
    std::vector<Identity> reached = {};  ///< the sending peer's version vector, sorted by epoch
  };

  void onFill(const FillChanged& message) {
    auto before = std::exchange(fill_, std::nullopt);
    if (message.state == FillChanged::State::Begun) fill_ = Fill{message};
    if (message.state == FillChanged::State::Ended && before) handOver(*before);
    if (running() != before.has_value()) bus_.publish(SyncChanged{running()});
  }

  void onEvents(const PeerEvents& message) {
    if (!fill_ || !message.fill) return receiver_.take(message);
    if (message.hole) loseAnywhere(*message.hole);
    for (const auto& loss : message.losses) lose(loss);
    if (message.batch.events.empty()) return;
    fill_->parts.push_back({message.peer, message.batch, std::nullopt, true});
    fill_->bytes += bytesOf(message.batch);
    while (fill_->bytes > journal_.budget() && fill_->parts.size() > 1) dropOldest();
  }

  void onFloors(const Floors& floors) {
    if (!fill_) return;
    fill_->reached = floors.reached;
    std::ranges::sort(fill_->reached);
    for (const auto& id : floors.everywhere) loseAnywhere(id);
    for (const auto& [channel, ids] : floors.channels) {
      for (const auto& id : ids) lose({channel, id, kUnknownAge});
    }
  }

  void dropOldest() {
    const auto& oldest = fill_->parts.front().batch;
    for (const auto& event : oldest.events) loseAnywhere(event.id);
    fill_->bytes -= bytesOf(oldest);
    fill_->parts.pop_front();
  }

  void lose(const Loss& loss) {
    if (fill_->losses.size() >= journal_.budget() / sizeof(Loss)) return loseAnywhere(loss.upto);
    fill_->losses.push_back(loss);
  }

  void loseAnywhere(const Identity& id) {
    auto& number = fill_->lost_anywhere[id.origin];
    number = std::max(number, id.number);
  }

  void handOver(Fill& fill) {
    const auto have = journal_.versions();
    for (const auto& [epoch, number] : fill.lost_anywhere) fill.losses.push_back({"", {epoch, number}, kUnknownAge});
    std::erase_if(fill.losses, [&](const Loss& loss) { return loss.upto.number <= highestOf(have, loss.upto.origin); });
    if (!fill.losses.empty()) receiver_.take({"", {}, std::nullopt, true, std::move(fill.losses)});
    for (; !fill.parts.empty(); fill.parts.pop_front()) {
      for (auto& event : fill.parts.front().batch.events) {
        if (!isNews(event.id, fill, have)) event.age_ms = kUnknownAge;
      }
      receiver_.take(fill.parts.front());
    }
    receiver_.caught({fill.reached});
  }

  /// Returns true if the event is known to be new to this node's subscribers. A fill carries no event ages, so any
  /// other event may have been published before their streams opened.
  static bool isNews(const Identity& id, const Fill& fill, const std::vector<Identity>& have) {
    const bool of_young_donor = fill.begun.young && id.origin == fill.begun.donor;
    const bool published_meanwhile = !fill.reached.empty() && id.number > highestOf(fill.reached, id.origin);
    const bool followed = std::ranges::binary_search(have, id.origin, {}, &Identity::origin);
    return of_young_donor || published_meanwhile || followed;
  }

  static std::size_t bytesOf(const EventBatch& batch) {
    std::size_t bytes = 0;
    for (const auto& event : batch.events) bytes += sizeof(event) + event.body.size();
    return bytes;
  }

  Bus& bus_;
  const Journal& journal_;
  const Receiver receiver_;
  std::optional<Fill> fill_;
  const Registration on_events_;
  const Registration on_floors_;
  const Registration on_fill_;
};

}  // namespace sse
