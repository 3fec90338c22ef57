#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sse/event.h"
#include "sse/result.h"
#include "transport/nats/jetstream.h"
#include "transport/nats/message.h"
#include "transport/nats/stored_event.h"

namespace sse::nats {

/// Makes the events of the log from what consumers send, one consumer after the other: in the order of their numbers,
/// none twice, and with a lost range where some are missing that nobody has deleted. Owned by the plugin; lives on the
/// control thread. Only News::events have the numbers of events; all others here are those of messages (Layout).
class Feed {
 public:
  explicit Feed(const std::string& stream, Layout layout = {})
      : stream_(stream), layout_(layout), marks_(marksOf(stream)), events_(stream, {}) {}

  /// Follows `log` from now on, from the event behind number `after`.
  void enter(const Tag& log, std::uint64_t after);
  /// A new consumer begins. Returns the number from which it is to send: the last event that is here has to come again,
  /// which shows that the log still has it. `stream_end` is the stream's newest number before the consumer is created.
  std::uint64_t restart(std::uint64_t stream_end = 0);

  /// Takes what a consumer sent. Code::Conflict: the log has lost events that are here, and gives their numbers to
  /// others. Code::Unavailable: something has not arrived, so begin with a new consumer.
  Result<void> take(std::vector<Message> messages);
  /// True if numbers are missing: `setFirst` has to tell the log's first number as it is now. Until then no further
  /// events come.
  [[nodiscard]] bool wantsFirst() const { return wants_first_; }
  Result<void> setFirst(std::uint64_t first);

  /// When any channel is deleted, NATS 2.9 moves a consumer that is behind ahead to the deletion. A later deletion can
  /// replace that message before it is delivered. So if numbers are missing just before any new message, this returns
  /// that message's number, once. No further events come until the caller has checked that the missing messages no
  /// longer exist and has called `confirmJump`.
  [[nodiscard]] std::optional<std::uint64_t> takeJump();
  Result<void> confirmJump();
  /// How many of the waiting messages need that check.
  [[nodiscard]] std::size_t countJumps() const;

  /// The log begins with number `first` now, and its consumer has nothing to send: what is missing before is lost.
  void passOver(std::uint64_t first);

  struct News {
    EventBatch events = {};
    std::vector<std::pair<Publish, Identity>> publishes = {};  ///< what of it which node has published
    std::vector<std::string> replies = {};  ///< subjects to which an empty message is due: the consumer waits for it
    bool marked = false;                    ///< some node says that the log may be another one
  };
  /// What came since the last call.
  News news();

  /// The newest event that was handed over, or the one before the first.
  [[nodiscard]] const Identity& last() const { return last_; }
  /// True if the consumer had nothing more to send when it sent its last message.
  [[nodiscard]] bool atEnd() const { return waiting_.empty() && at_end_; }

 private:
  Result<void> sort();
  void add(std::uint64_t number, Message message);

  const std::string stream_;
  const Layout layout_;
  const std::string marks_;
  StoredEvents events_;
  News news_;
  Identity last_;
  std::uint64_t time_ = 0;  ///< when the last event was stored; 0: it never was here
  std::uint64_t sent_ = 0;  ///< how many messages this consumer has sent
  bool at_end_ = false;
  std::deque<std::pair<Place, Message>> waiting_;
  bool wants_first_ = false;
  std::uint64_t trusted_upto_ = 0;  ///< deletions up to this number cannot have moved the consumer
  std::uint64_t jump_ = 0;          ///< the message that waits for `confirmJump`, or 0
  bool is_jump_taken_ = false;
  std::uint64_t asked_ = 0;    ///< the newest number that was here when the first one was asked for
  std::uint64_t checked_ = 0;  ///< up to this number, what is missing is lost if it stands before `first_`
  std::uint64_t first_ = 0;
};

}  // namespace sse::nats
