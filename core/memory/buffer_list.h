#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>

#include "memory/budget.h"
#include "sse/loop.h"

namespace sse::memory {

/// The unfinished requests and unsent responses of one event loop, which it keeps within the node's BufferBudget. Owned
/// by that loop, and outlives its Buffers. [loop]
///
/// When the budget is exceeded, the buffer whose client has gone longest without progress is dropped. It is taken from
/// the requests or from the responses, whichever use more, so that a flood of one kind does not harm the other.
///
/// Large bodies take turns, so that a burst of them waits instead of being dropped half received. A reservation covers
/// the whole body and cannot be dropped, but it lasts only for kReservationTime. A slower upload then continues as an
/// ordinary buffer, and so cannot keep others waiting.
class BufferList {
 public:
  class Buffer;

  static constexpr Duration kReservationTime{1'000};
  static constexpr Duration kMaxWait{10'000};
  /// Applies from Pressure::CloseStalled on, so that the client gets a response before its unread socket is reset.
  static constexpr Duration kMaxWaitWhenFull{4'000};
  /// While the budget is short, a buffer is dropped after this time without progress.
  static constexpr Duration kStaleTime{2'000};

  struct Callbacks {
    /// The owner must give up the request or response, and destroy its Buffer before it returns.
    std::function<void()> drop;
    /// The wait that Buffer::reserve has begun is over, and the body can be read again. Must not destroy the Buffer.
    std::function<void()> proceed = {};
  };

  BufferList(Budget& memory, Loop& loop) : memory_(memory), budget_(memory.buffers()), loop_(loop) {}
  BufferList(const BufferList&) = delete;
  BufferList& operator=(const BufferList&) = delete;

  /// Accounts for response bytes that several Buffers keep alive together.
  void addShared(std::int64_t bytes) { count(Use::Response, bytes); }
  /// Drops buffers until the budget holds, and lets waiting bodies proceed. It calls the callbacks of any Buffer, so
  /// do not call it while a request is being handled.
  void enforce() {
    if (buffers_ > 0) enforceNow();
  }

 private:
  enum class State : std::uint8_t { Request, Response, Waiting, Reserved };
  struct Item {
    Callbacks callbacks;
    Clock::time_point since;  ///< its last progress, or when it began to wait or got its reservation
    State state = State::Request;
    std::size_t bytes = 0;
    std::size_t body_bytes = 0;  ///< what it has requested a reservation for
  };
  using Order = std::list<Item>;

  [[nodiscard]] Order& orderOf(State state) { return orders_.at(static_cast<std::size_t>(state)); }
  /// Makes `item` the newest one in `state`.
  void move(Order::iterator item, State state);
  /// Adds the item's bytes to the totals, or with a `sign` of -1 removes them.
  void count(const Item& item, std::int64_t sign);
  void count(Use use, std::int64_t bytes);
  [[nodiscard]] bool tryReserve(Order::iterator item);
  void enforceNow();
  void grantReservations();
  [[nodiscard]] bool isOverShare() const;
  [[nodiscard]] const Item* nextToDrop();
  [[nodiscard]] bool hasOlder(State state, Duration age);
  void drop(const Item& item);
  void tick();
  void schedule();

  Budget& memory_;
  BufferBudget& budget_;
  Loop& loop_;
  std::array<Order, 4> orders_;  ///< by State, each with the oldest Item::since first
  std::size_t buffers_ = 0;
  std::int64_t request_bytes_ = 0;
  std::int64_t response_bytes_ = 0;
  bool newest_is_next_ = false;
  Registration timer_;
};

/// Accounts for the memory of one unfinished request or unsent response, which the node may drop if it runs short.
/// Owned by whoever holds that memory, and only while there is some. [loop]
class BufferList::Buffer {
 public:
  /// Bodies up to this size never wait, and are never rejected in advance.
  static constexpr std::size_t kSmallBody = 64 << 10;
  /// A larger body needs a reservation once this much of it has arrived.
  static constexpr std::size_t kUnreservedBytes = kSmallBody / 2;
  /// What to reserve for a body of unknown length.
  static constexpr std::size_t kUsualBody = 1 << 20;
  /// A client makes progress by sending or accepting this many bytes, so that a trickle does not count.
  static constexpr std::size_t kProgressBytes = 16 << 10;

  using Callbacks = BufferList::Callbacks;
  Buffer(BufferList& list, Callbacks callbacks);
  ~Buffer();
  Buffer(const Buffer&) = delete;
  Buffer& operator=(const Buffer&) = delete;

  /// Sets the current size. `use` is Use::Request or Use::Response. Never calls a callback.
  void set(Use use, std::size_t bytes);
  /// Records that the client has sent or accepted `bytes`.
  void noteTransfer(std::size_t bytes);

  enum class Reserved : std::uint8_t { Yes, Later, Rejected };
  /// Requests room to receive a body of `bytes` in total. With Later, the caller must stop reading until a callback is
  /// called. Rejected means that the node cannot afford such a body now. Call it at most once.
  [[nodiscard]] Reserved reserve(std::size_t bytes);
  [[nodiscard]] bool hasRequestedRoom() const { return item_->body_bytes != 0; }
  [[nodiscard]] bool isWaiting() const { return item_->state == State::Waiting; }

 private:
  BufferList& list_;
  Order::iterator item_;
  std::size_t transferred_ = 0;  ///< since its last progress
};

using Buffer = BufferList::Buffer;

}  // namespace sse::memory
