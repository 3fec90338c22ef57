#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <sys/uio.h>
#include <unordered_map>
#include <vector>

#include "channel/entry.h"
#include "channel/journal.h"
#include "net/outlet.h"
#include "stream/gzip.h"
#include "stream/readers.h"

namespace sse::stream {

/// What one gathered write of several entries is made of, once for all sessions that get the same bytes. The entries
/// must outlive it. Owned by a walk of the fan-out, lives on its loop.
struct Frames {
  std::vector<iovec> parts;  ///< HTTP/1.1 chunks, one an entry
  std::size_t bytes = 0;
  std::vector<net::Piece> pieces;  ///< the same for outlets; made when there is one
  std::size_t piece_bytes = 0;
  std::deque<std::string> texts;                      ///< chunks that no entry holds
  std::vector<std::shared_ptr<const Packed>> packed;  ///< for streams in gzip: what `parts` and `pieces` point to

  void add(const channel::Entry& entry);
  /// The entry as clients of ClientKind::Plain get it.
  void addPlain(const channel::Entry& entry);
  void addPiece(const channel::Entry& entry, std::string_view block);
  void clear();
};

class Session;
class Streamer;

/// Live delivery on one loop: takes what the journal has for it and walks the readers of each channel, a slice per
/// turn, so that a large channel starves nobody. Entries that came together leave in one gathered write, whose parts
/// are made once per walk. Sessions that are not in step are left to the pump. Owned by the Streamer. [loop]
class FanOut {
 public:
  explicit FanOut(Streamer& owner) : owner_(owner) {}

  /// Takes what is new, delivers a slice; true when walks are left.
  bool turn();
  /// A channel without sessions is about to go: nothing may point to it any more.
  [[nodiscard]] bool walking(const Readers* readers) const;

 private:
  struct Walk {
    Readers* readers = nullptr;
    std::vector<channel::EntryRef> entries;
    Frames frames;  ///< as `entries` hold them
    Frames plain;   ///< for ClientKind::Plain, where an entry has a block of its own for those; made when there is one
    std::unique_ptr<std::array<Frames, 2>> gzip;  ///< those two for streams in gzip; made when there is one
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::uint64_t floor = 0;
    std::optional<std::uint64_t> lag_floor;  ///< asked for when a session is blocked: that reads old entries
    std::size_t held = 0;                    ///< memory of the entries
    std::size_t next = 0;
    bool shared = true;  ///< every session gets every entry
    bool alike = true;   ///< and every kind of client the same bytes
    bool cut = false;    ///< something new fell away before it could be taken
    bool begun = false;
    // Of the slice under way.
    std::size_t delivered = 0;
    std::size_t writes = 0;
    std::size_t bytes = 0;
  };

  bool take();
  void fetchReaders() const;
  void begin(const channel::Fresh& fresh);
  void wakeValueReaders(const channel::Log* log);
  Walk& walkFor(Readers& readers, const channel::Fresh& fresh);
  /// Bytes of the entries of all walks before those that wait let go.
  [[nodiscard]] std::size_t maxHeld() const;
  void add(Walk& walk, channel::EntryRef entry);
  void letGo(Walk& walk);
  void noteWaiting();
  void walkBroadcast(const channel::Fresh& fresh);
  std::size_t step(Walk& walk, std::size_t quota);
  void deliver(Walk& walk, Session& session);
  void deliverPacked(Walk& walk, Session& session);
  void write(Walk& walk, const Frames& frames, Session& session);
  static Frames& framesFor(Walk& walk, const Session& session);
  void cutIfLagging(Session& session, std::uint64_t floor, std::uint64_t lag_floor);
  void offer(Walk& walk, Frames& frames, Session& session);
  static void cutShort(Walk& walk, const Frames& frames, Session& session, std::size_t left);
  void account(Walk& walk);
  void endFinished();
  std::unique_ptr<Walk> blank();
  [[nodiscard]] static bool concerns(const Walk& walk, const Session& session);

  Streamer& owner_;
  std::vector<std::unique_ptr<Walk>> walks_;
  std::vector<std::unique_ptr<Walk>> spare_;
  std::unordered_map<const Readers*, Walk*> waiting_;  ///< left by the last turn: the newest not begun of each
  std::size_t held_ = 0;
  std::vector<channel::Fresh> fresh_;
  std::vector<channel::EntryRef> entries_;
  std::uint64_t last_broadcast_ = 0;
};

}  // namespace sse::stream
