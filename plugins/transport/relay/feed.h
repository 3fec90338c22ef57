#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "sse/journal.h"
#include "transport/relay/checkpoint_queue.h"
#include "transport/relay/counters.h"
#include "transport/relay/wire.h"

namespace sse::relay {

inline constexpr std::size_t kBatchEvents = 512;
inline constexpr std::size_t kBatchBytes = std::size_t{256} << 10;

/// Encoded frames that are written together.
struct Batch {
  std::shared_ptr<const std::string> frames;
  std::uint64_t events = 0;  ///< number of events in the frames

  explicit Batch(std::string bytes, std::uint64_t events = 0)
      : frames(std::make_shared<const std::string>(std::move(bytes))), events(events) {}
};

/// Caches the last encoded batch of this node's own events. All links that keep up need the same batch, so each event
/// is encoded only once.
struct LastBatch {
  std::uint64_t after = 0;
  std::uint64_t next = 0;
  std::optional<Batch> batch;
};

/// Decides what one outbound link sends: the responses to the peer's requests (Want frames), and otherwise this node's
/// own events as they are published. It reads the journal and performs no I/O. Owned by the Outbound; lives on the
/// control thread.
class Feed {
 public:
  virtual ~Feed() = default;

  /// Handles the peer's Want. Returns false if `frame` is not a Want, or none is allowed now. In sse-relay/1, the Want
  /// carries the peer's uptime, which is stored in `theirs.age`.
  virtual bool want(const Frame& frame, Hello& theirs) = 0;
  /// Returns the next frames, or nothing if there is no more to send. After an empty batch, call it again.
  virtual std::optional<Batch> next() = 0;

  /// The position up to which this node's own events are at the peer or in flight. It never decreases.
  [[nodiscard]] std::uint64_t cursor() const { return cursor_; }
  /// Whether the response to a Want is still incomplete.
  [[nodiscard]] bool answering() const { return answering_; }

 protected:
  /// Removes checkpoints from the front of the queue and encodes them, until `frames` has about the size of a batch.
  void encodeSome(std::string& frames, CheckpointQueue& checkpoints) const;

  std::uint64_t cursor_ = 0;
  bool answering_ = false;
  bool runs_ = false;  ///< the peer can decode Loss::grown and Checkpoint::own_number (Hello::runs)
};

/// The feed of the protocol sse-relay/2, whose frames are described in WIRE.md. A Want carries the peer's version
/// vector. A Caught frame ends the response, and states up to which numbers all events were sent or reported as lost.
///
/// For example, this node is `a`, and has evicted events 42 and 44 of `news`. It responds to `Want{have {a: 41}}` with:
///   Lost{news, 44}   Events{43 in orders, 45 in news}   checkpoints   Caught{a: 45}   Events{46} …
///
/// Invariants:
/// - A lost range is sent before any later event, so the link may break at any point and the receiver can resume from
///   any peer.
/// - The Want determines which epochs the response covers. That set does not change during the response.
class VectorFeed final : public Feed {
 public:
  VectorFeed(const Journal& journal, Counters& counters, LastBatch& last)
      : journal_(journal), counters_(counters), last_(last) {}

  bool want(const Frame& frame, Hello& theirs) override;
  std::optional<Batch> next() override;

 private:
  void chooseCheckpoints();
  std::optional<Batch> read();
  Batch encodeRead(JournalRead& got);
  Batch finish();

  const Journal& journal_;
  Counters& counters_;
  LastBatch& last_;
  Lacking peer_;
  std::uint64_t target_ = 0;  ///< the response ends at this position
  bool at_target_ = false;    ///< the events and losses up to `target_` have been sent
  Caught caught_;
  CheckpointQueue checkpoints_;          ///< still to be sent
  std::map<Tag, std::uint64_t> handed_;  ///< for each node, the position after its last queued checkpoint
  std::uint64_t own_lost_ = 0;           ///< this node's newest event reported as lost, until a Caught covers it
};

}  // namespace sse::relay
