#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "sse/loop.h"
#include "transport/nats/source.h"

namespace sse::nats {

/// Limits how many requests for stored messages are in flight. Their responses share one connection with new events and
/// acknowledgements, which must not wait behind megabytes of history. Owned by Pages. [control]
///
/// The size of a message is unknown until it arrives. The window therefore starts small, grows with each response, and
/// shrinks to about a megabyte of messages when a large one arrives.
class RequestWindow {
 public:
  static constexpr std::size_t kInitial = 8;
  static constexpr std::size_t kMin = 1;
  static constexpr std::size_t kMax = 256;
  static constexpr Duration kTimeout{1'000};  ///< requests count as lost after this long without any response

  explicit RequestWindow(Asking direct) : direct_(std::move(direct)) {}
  RequestWindow(const RequestWindow&) = delete;
  RequestWindow& operator=(const RequestWindow&) = delete;

  /// Returns a copy of `direct` whose STREAM.MSG.GET requests are subject to this limit. The copy must not outlive this
  /// object.
  [[nodiscard]] Asking asking();
  /// Drops all requests, because the connection has ended.
  void clear();

 private:
  struct Request {
    std::string body;
    Connection::Answer answer;
  };

  void sendWaiting();
  void onResponse(std::size_t bytes);
  void forgetInFlight();

  const Asking direct_;
  const std::string subject_ = direct_.api("STREAM.MSG.GET");
  std::deque<Request> waiting_;
  std::size_t size_ = kInitial;
  std::size_t in_flight_ = 0;
  std::uint64_t generation_ = 0;  ///< incremented when the requests in flight are given up as lost
  Registration timeout_;
};

}  // namespace sse::nats
