#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "presence/event_text.h"
#include "sse/presence.h"

namespace sse::presence {

/// Tracks which clients each reader (subscriber) of one channel believes to be present: the last `clients` event that
/// it was sent, changed by the joins and leaves that it was sent afterward. Comparing those lists with the roster, the
/// node's own list of present clients, finds the *outdated* readers, which need a new `clients` event. This works
/// whichever events were lost, late, duplicated or reordered. Does no I/O and has no clock. Owned by the
/// stream::PresenceRepair of one loop, and used only on that loop.
///
/// Each client has an index, and a reader's list is a set of bits. A reader of a channel with 1,000 clients thus needs
/// about 250 bytes, and at most 2 KiB however many clients come and go.
class ReaderLists {
 public:
  using Reader = std::uint32_t;

  /// The maximum number of distinct clients in all lists together. Beyond it, all readers become outdated.
  static constexpr std::size_t kMaxClients = 8192;

  /// Records that the reader was sent this complete list of at most kMaxClients clients. Adds the reader if it is new.
  void replace(Reader reader, const std::vector<PresentClient>& clients);
  /// Records that the reader was sent a join or leave. `may_be_dropped` means that the subscriber may discard the event
  /// as a duplicate. If such an event would change the list, the reader becomes outdated. Ignores unknown readers.
  void apply(Reader reader, const ParsedMove& move, bool may_be_dropped = false);
  /// Marks the reader as outdated, and stops tracking its list until the next `replace`. Adds the reader if it is new.
  void invalidate(Reader reader);
  void remove(Reader reader) { lists_.erase(reader); }

  /// Compares all lists with the channel's clients. A reader becomes outdated if it is wrong about the same client in
  /// two consecutive calls, and was sent no event about that client in between. So the time between calls is how long
  /// events may lag behind the roster, or run ahead of it.
  void compare(const std::vector<PresentClient>& clients);

  /// The readers that need a new `clients` event.
  [[nodiscard]] std::vector<Reader> outdated() const;
  /// True if all lists were correct in the last `compare`, and none has changed since.
  [[nodiscard]] bool isSettled() const { return settled_; }
  [[nodiscard]] std::size_t readers() const { return lists_.size(); }
  [[nodiscard]] std::size_t trackedClients() const { return indexes_.size(); }

 private:
  using Bits = std::vector<std::uint64_t>;  ///< one bit per client index; words past the end count as zero
  struct List {
    Bits clients = {};
    Bits wrong = {};  ///< clients that differed in the last `compare`, and have had no event since
    bool outdated = false;
  };

  /// Makes sure that `count` more clients can get an index, if necessary by invalidating all readers.
  void makeRoom(std::size_t count);
  std::size_t indexOf(const std::string& client);
  Bits bitsOf(const std::vector<PresentClient>& clients);
  static void compareOne(List& list, const Bits& expected);
  void releaseIndexesExcept(const Bits& used);

  std::unordered_map<Reader, List> lists_;
  std::unordered_map<std::string, std::size_t> indexes_;
  std::vector<std::size_t> free_indexes_;
  bool settled_ = true;
};

}  // namespace sse::presence
