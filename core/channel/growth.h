#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "channel/entry.h"
#include "channel/mark.h"

namespace sse::channel {

/// What a channel has of one writer's body.
struct Body {
  std::uint64_t key = 0;  ///< as Mark::key
  std::uint64_t bytes = 0;
  std::uint64_t digest = kEmptyDigest;
  std::uint64_t events = 0;
  bool complete = false;
};

/// The time of a channel from a Begin to its End, such as one answer of a chat. A plain value.
struct Run {
  enum class Writer : std::uint8_t { None, Here, Away };

  std::uint64_t id = 0;  ///< as Mark::run
  bool deleted = false;  ///< with its channel: marks of it that are still on their way do not count
  Ending ending = Ending::None;
  EntryRef end;  ///< also when the journal has it no more

  Writer state = Writer::None;
  std::uint64_t writer = 0;  ///< as in the newest mark, and so are the next four
  std::uint64_t count = 0;
  std::uint32_t timeout_ms = 0;
  std::uint32_t ttl_ms = 0;
  std::string about;
  bool measured = false;      ///< this node has seen the Begin or a piece, and so knows how long `body` is
  Body body;                  ///< the newest
  std::vector<Body> earlier;  ///< the last ones with a key, also of runs before

  std::uint64_t start = 0;    ///< position of the Begin, or of the first mark that this node has seen
  bool whole = false;         ///< that is the Begin
  std::uint64_t last = 0;     ///< position of the newest mark
  Identity last_id;           ///< its event id
  std::uint64_t placed = 0;   ///< position of the newest piece, or `start`
  std::uint64_t dropped = 0;  ///< position of the newest mark of the run before; 0: there was none
  Identity dropped_id;

  bool edited = false;  ///< it is made of Edits, and has no writers
  struct {
    std::uint64_t first = 0;    ///< number of the first Edit
    std::uint64_t newest = 0;   ///< of the newest one with an event
    std::uint64_t changed = 0;  ///< of the newest one, or of the channel's deletion
  } edits;

  [[nodiscard]] bool begun() const { return id != 0 && !deleted; }
  [[nodiscard]] bool growing() const { return begun() && ending == Ending::None; }
  [[nodiscard]] bool ended() const { return begun() && ending != Ending::None; }
  /// The body with this key, or null.
  [[nodiscard]] const Body* find(std::uint64_t key) const;
  /// Numbers for the Mark of a run and of a writer that come after these. `now_ms`: since 1970.
  [[nodiscard]] std::uint64_t nextRun(std::int64_t now_ms) const;
  [[nodiscard]] std::uint64_t nextWriter() const;
};

/// Whether the mark changes nothing, and only asks other Edits to pause for `ttl_ms`.
inline bool asksForPause(const Mark& mark) { return mark.edits != Edits::No && mark.count == 0; }

/// What the marks of one channel add up to. Owned by its StoredLog, under the journal's lock.
///
/// No node asks another whether a mark may be appended. Each one judges every mark by the marks before it, and leaves
/// out those that do not count. With a log all nodes read the same order, so all leave out the same.
///
/// Example: a writer has sent the bytes 0 to 70 to node a, loses its connection, and goes on at b.
///   Open by writer 2           counts. It tells b that the channel has 70 bytes
///   Piece 70 to 80, writer 1   was still on its way, and is left out
///   Piece 70 to 95, writer 2   counts
class Growth {
 public:
  enum class Verdict : std::uint8_t {
    Leave,
    Take,
    Trim,  ///< take it without its first bytes, which the channel has
    Gap,   ///< take it, and tell readers that something is missing before it
  };
  struct Setting {
    bool ordered = false;  ///< all nodes have the same marks before this one, or this node is the first to have it
    bool excused = false;  ///< readers were told a gap since Run::placed
  };
  static constexpr std::size_t kMostBodies = 16;
  static constexpr std::size_t kMostLeftOut = 4096;

  [[nodiscard]] const Run& run() const { return run_; }
  [[nodiscard]] Verdict judge(const Mark& mark, const Setting& setting) const;
  /// Adds a mark that counts, whose entry has or gets `position` and `id`.
  void take(const Mark& mark, const EntryRef& entry, std::uint64_t position, const Identity& id);
  /// Judges an entry that was read from a log, and adds it or notes that it is left out.
  void replay(const EntryRef& entry, bool excused);
  /// The channel was deleted, by the event with this number.
  void erase(std::uint64_t number = 0);
  /// What Edits have set, and about how much memory that takes.
  [[nodiscard]] const Values& values() const { return values_; }
  [[nodiscard]] std::size_t valueBytes() const { return value_bytes_; }
  /// Adds what the log says of the time before this node knew the run. It was read up to the position `until`.
  void complete(const Growth& older, std::uint64_t until);

  /// Notes a position whose event does not count, but may be read: from the log, or because it was taken at first.
  void leaveOut(std::uint64_t position);
  [[nodiscard]] bool isLeftOut(std::uint64_t position) const;

  /// Run::writer while the run grows, else 0. A writer looks at it without the lock.
  std::shared_ptr<std::atomic<std::uint64_t>> turn = std::make_shared<std::atomic<std::uint64_t>>(0);
  std::int64_t at_us = 0;     ///< when the newest mark came
  std::int64_t pause_us = 0;  ///< until when Edits are asked to pause
  std::uint64_t gap_at = 0;   ///< position at which the channel was last told a lost range
  std::uint64_t counted = 0;  ///< how Retention has counted it: 0 not, 1 as growing, else as ended, in this order

 private:
  [[nodiscard]] Verdict judgeBegin(const Mark& mark, const Setting& setting) const;
  [[nodiscard]] Verdict judgePlace(const Mark& mark, const Setting& setting) const;
  void begin(const Mark& mark, std::uint64_t position);
  void open(const Mark& mark);
  void edit(const Mark& mark, const EntryRef& entry, std::uint64_t position, const Identity& id);
  void set(const std::string& name, const std::string& value);

  Run run_;
  std::vector<std::uint64_t> left_out_;  ///< sorted
  Values values_;
  std::size_t value_bytes_ = 0;
};

/// A channel as writers find it.
struct Grown {
  Run run;
  bool plain = false;                                      ///< it has had ordinary events
  bool unknown = false;                                    ///< a log may know more of it than this node
  Identity newest;                                         ///< of its events; number 0: none is kept
  std::shared_ptr<const std::atomic<std::uint64_t>> turn;  ///< as Growth::turn
  Identity head;                                           ///< what the journal's newest position is called
  std::size_t value_bytes = 0;
  std::int64_t pause_us = 0;  ///< as in Growth

  /// Whether no Edit of this node may change it. Without a log, the Edits of another node have numbers of their own.
  [[nodiscard]] bool isTaken() const { return run.begun() ? !run.edited || run.last_id.origin != head.origin : plain; }
};

}  // namespace sse::channel
