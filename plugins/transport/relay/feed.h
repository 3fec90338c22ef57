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

/// Frames that are written in one go.
struct Batch {
  std::shared_ptr<const std::string> frames;
  std::uint64_t events = 0;  ///< how many are in them

  explicit Batch(std::string bytes, std::uint64_t events = 0)
      : frames(std::make_shared<const std::string>(std::move(bytes))), events(events) {}
};

/// The own events that were encoded last. Links that keep up all ask for the same ones, so each event is encoded once.
struct LastBatch {
  std::uint64_t after = 0;
  std::uint64_t next = 0;
  std::optional<Batch> batch;
};

/// Decides what one outbound link sends: the answers to the peer's Wants, and between them this node's own events as
/// they come. It reads the journal and knows no socket. Owned by the Outbound; lives on the control thread.
class Feed {
 public:
  virtual ~Feed() = default;

  /// Takes the peer's Want. False if `frame` is no Want, or comes out of turn. A v1 Want sets `theirs.age`.
  virtual bool want(const Frame& frame, Hello& theirs) = 0;
  /// The next frames. After an empty batch, call again. None: the peer has everything.
  virtual std::optional<Batch> next() = 0;

  /// The peer has this node's own events up to this position, or they are on their way. It never goes back.
  [[nodiscard]] std::uint64_t cursor() const { return cursor_; }
  /// True while the answer to a Want is not complete.
  [[nodiscard]] bool answering() const { return answering_; }

 protected:
  /// Encodes the first of `checkpoints`, about one batch of them, and removes those.
  void encodeSome(std::string& frames, CheckpointQueue& checkpoints) const;

  std::uint64_t cursor_ = 0;
  bool answering_ = false;
  bool runs_ = false;  ///< as in the peer's Hello
};

/// The feed of sse-relay/2.
///
/// Example: the peer says `Want{have {a: 41}}`. This node is `a`, and has dropped 42 and 44 of `news`.
///   Lost{news, 44}   Events{43 in orders, 45 in news}   checkpoints   Caught{a: 45}   Events{46} …
///
/// Rules:
/// - A lost range is sent before any later event. So the link may break anywhere, and any peer can go on.
/// - The Want says which epochs the answer has. That does not change while the answer runs.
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
  std::uint64_t target_ = 0;  ///< the answer ends at this position
  bool at_target_ = false;    ///< and the losses up to there are told
  Caught caught_;
  CheckpointQueue checkpoints_;          ///< still to be sent
  std::map<Tag, std::uint64_t> handed_;  ///< for each node, the first position of which no checkpoint was sent
  std::uint64_t own_lost_ = 0;           ///< the highest own number told as lost, until Caught names it
};

}  // namespace sse::relay
