#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "api/request.h"
#include "api/waiting_requests.h"
#include "net/outlet.h"
#include "stream/streamer.h"
#include "stream/tap.h"

namespace sse::api {

/// A stream that the node reads itself, for a request that is answered once. So such a request resumes, waits and reads
/// a log as every stream does. Owned by its session, lives on its loop.
class Poll : public stream::Tap, public net::Outlet, public std::enable_shared_from_this<Poll> {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    WaitingRequests& waiting;
    stream::Streamer& streamer;
    net::EventLoop& loop;
  };
  /// `wait`: for events, if there are none.
  Poll(const Parts& parts, Duration wait) : parts_(parts), wait_(wait) {}

  /// Keeps the request until the stream is over. Call it right before the stream opens. [loop]
  void keep(const Request& request, const stream::Start& start) {
    ticket_ = parts_.waiting.keep(request);
    ahead_ = start.ahead;
    if (!start.placed.empty()) repeats_wait_until_ = parts_.loop.now() + kRepeatDelay;
  }

  /// Call it when the stream has opened. If it waits for events, it ends when its client hangs up. [loop]
  void endWithClient(const Request& request, const stream::Session& session) const;

  /// For Opening::life. A request that does not wait for events may still wait for a log.
  [[nodiscard]] Duration life() const { return wait_ == Duration() ? Duration(20'000) : wait_; }

  void attach(net::Pollable* /*session*/) override {}
  std::size_t send(std::span<const net::Piece> pieces, const net::Keeper& keeper) override;
  void finish() override {}
  int ping() override { return -1; }
  void leave() override;

  /// An answer has about so many bytes of events at most.
  static constexpr std::size_t kMostBytes = 1 << 20;
  /// A relay node cannot tell how much of an evicted run a client from another node has, so it sends the gap and the
  /// End again. Such a response waits this long, or a client behind a load balancer would poll in a tight loop. The
  /// delay ignores `wait`, which the browser client leaves out after an End.
  static constexpr Duration kRepeatDelay{500};

 protected:
  /// What the stream sends, in order.
  virtual void take(std::string_view /*bytes*/) {}
  /// Called once, when the stream is over, unless the client has gone.
  virtual void answer(const Request& request) = 0;
  /// Whether the response has nothing but events that the client may already have; see kRepeatDelay.
  [[nodiscard]] virtual bool hasOnlyRepeats() const { return false; }
  /// Whether it is time to answer, with so many bytes of events.
  [[nodiscard]] bool hasEnough(std::size_t bytes, bool current) const {
    return bytes >= kMostBytes || (current && (bytes > 0 || wait_ == Duration()));
  }
  [[nodiscard]] const stream::Streamer& streamer() const { return parts_.streamer; }
  /// As resume::Baseline::ahead.
  [[nodiscard]] bool isAhead() const { return ahead_; }

 private:
  const Parts parts_;
  const Duration wait_;
  WaitingRequests::Ticket ticket_ = 0;
  bool ahead_ = false;
  Clock::time_point repeats_wait_until_;
};

/// For `GET /events`: answers with the events and gaps of its stream, and where to go on. `ignored`: parameters that
/// the answer names so. `identities`: as the stream has it. [loop]
std::shared_ptr<Poll> eventsPoll(const Poll::Parts& parts, Duration wait, std::vector<std::string> ignored,
                                 bool identities);

}  // namespace sse::api
