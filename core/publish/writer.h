#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "channel/runs/runs.h"
#include "publish/appender.h"
#include "publish/body_cutter.h"

namespace sse::publish {

/// Writes the body of one request into a run. It begins the run or takes it over, appends the body chunk by chunk, and
/// marks the body complete. A body is identified by its *key*, the request's Idempotency-Key. If the channel already
/// has the start of a body with the same key, the writer skips that part and appends the rest. HTTP is handled by the
/// writer's Client. A Writer is kept alive by the object that calls `tick` and by its own pending appends, and is used
/// on the thread of its Appender.
///
/// The writer records its progress with marks (channel/runs/mark.h): Begin starts a run, Open takes one over, Alive is
/// a heartbeat, Away records that the writer has left, Close completes a body, and End ends the run.
///
/// A client may also send a body as a series of short requests, which each end with AtBodyEnd::Pause. Such a request
/// takes over the run only if it has new bytes or the writer timeout needs restarting. Otherwise, as with an empty
/// request or a late duplicate, it appends nothing and does not replace the current writer.
///
/// Invariants: each chunk begins where the previous one ended, and the client receives at most one reply. The reply may
/// be sent during any call to the writer, or even after `isOver` has become true. An error does not roll back anything
/// that was stored.
///
/// A slow event log applies backpressure. While a batch of chunks is in flight, new bytes are buffered, and buffered
/// plain text then becomes one larger event. When the buffer is full, the writer stops reading from the client. All
/// writers share one InflightLimiter.
class Writer final : public std::enable_shared_from_this<Writer> {
 public:
  /// What the end of the request's body means.
  enum class AtBodyEnd : std::uint8_t {
    EndRun,       ///< `?end=true`: the body is complete, and the run is done
    KeepRunOpen,  ///< `?end=false`: the body is complete, and other bodies may follow
    Pause,        ///< `?end=pause`: a later request with the same key continues the body
  };
  /// The conflicts that a client can resolve by changing its request.
  enum class Conflict : std::uint8_t { None, OffsetMismatch, NewRequired };
  /// The parameters of the request.
  struct Config {
    std::string channel;
    BodyCutter::Kind kind = BodyCutter::Kind::Text;
    std::size_t max_bytes = 1 << 20;  ///< maximum size of one event
    std::uint64_t key = 0;            ///< hash of the Idempotency-Key, or 0 if there is none
    std::uint64_t from = 0;           ///< offset in the body of the first byte that this request sends
    bool renews = false;              ///< true for `?new=true`
    bool resumes = false;             ///< true for `?resume=true`: the run was opened earlier, even if `from` is 0
    AtBodyEnd at_body_end = AtBodyEnd::EndRun;
    std::uint32_t timeout_ms = 10'000;
    std::uint32_t ttl_ms = 0;
    std::string about = {};     ///< JSON object that describes the writer, stored in its Begin or Open
    std::string identity = {};  ///< the publisher's identity, which is passed to filters

    [[nodiscard]] bool ends() const { return at_body_end == AtBodyEnd::EndRun; }
    [[nodiscard]] bool pauses() const { return at_body_end == AtBodyEnd::Pause; }
  };
  /// The result of the request.
  struct Reply {
    /// The error, if the request failed. After Code::Unavailable, the client may send the body again. After
    /// Code::AlreadyExists, the channel no longer accepts the body.
    std::optional<Error> refusal;
    std::uint64_t bytes = 0;  ///< bytes of the body that the channel has stored
    std::uint64_t events = 0;
    Identity last_id = {};                           ///< ID of the newest event; number 0 if there is none
    channel::Ending ending = channel::Ending::None;  ///< how the run that the body was sent to has ended
    Conflict conflict = Conflict::None;
    bool filtered = false;       ///< `refusal` comes from the filters
    const char* hint = nullptr;  ///< why a successful request with `?end=pause` did not store all of its bytes
  };
  /// The source of the body, and the recipient of the reply.
  class Client {
   public:
    virtual ~Client() = default;
    /// Starts or pauses the calls to Writer::onBody. Returns false if the client has disconnected.
    virtual bool setReading(bool reading) = 0;
    /// Charges one event to the rate limits. Returns false if a limit is reached, and the writer then retries on the
    /// next tick.
    virtual bool mayPublish() = 0;
    /// Charges the size of the event at `offset` in the body. It may be called repeatedly for one event. Returns false
    /// if the writer must retry on the next tick, and an error if the event can never be accepted.
    virtual Result<bool> mayStore(std::uint64_t /*offset*/, const BodyCutter::Cut& /*event*/) { return true; }
    /// Charges the start of a run to the rate limits. Returns false if a limit is reached, and the writer then retries
    /// on the next tick.
    virtual bool mayBegin() { return true; }
    /// Returns true if a run that outlives the request may begin even though `grow.state_budget` is nearly exhausted.
    virtual bool mayUseReserve() { return false; }
    /// Returns true if the writer may buffer an incomplete NDJSON line or SSE event of the given size.
    virtual bool mayHold(std::size_t /*bytes*/) { return true; }
    virtual void reply(const Reply& reply) = 0;
  };
  static constexpr std::size_t kFullBuffer = 64 << 10;
  /// Maximum number of *cuts* before the writer yields to other work on its thread. A cut is one line, SSE event or
  /// chunk of text that BodyCutter splits off the body.
  static constexpr std::size_t kSlice = 1024;
  /// The writer yields sooner if each event has to be matched against many subscription patterns, but not before this
  /// many cuts.
  static constexpr std::size_t kMinSlice = 8;

  Writer(Appender& appender, Config config, std::unique_ptr<Client> client);

  /// Looks up the channel's state, then begins a run, continues one, or rejects the request.
  void begin();
  void onBody(std::string_view bytes);
  void onBodyEnd();
  /// Call it ten times per second. It detects that the run was ended or taken over elsewhere, retries work that was
  /// postponed, and appends Alive marks so that other nodes know the writer is still connected.
  void tick();
  /// Ends the request, unless its last mark is already in flight. The run stays open so that the client can resume it.
  /// Pass nullopt as `refusal` if the client has disconnected; no reply is sent in that case.
  void abort(std::optional<Error> refusal);

  [[nodiscard]] bool isOver() const { return state_ == State::Over; }

 private:
  enum class State : std::uint8_t {
    Opening,    ///< waiting for the channel's state, or for the Begin or Open to be stored
    Postponed,  ///< waiting for a rate limit or a peer's marks; decides again on the next tick
    Checking,   ///< comparing the input with the stored part of the body, before taking over
    Repeating,  ///< comparing the input with a body that is already complete
    Writing,
    Closing,  ///< waiting for the last mark to be stored or confirmed
    Over,
  };
  enum class Reservation : std::uint8_t { None, Awaited, Reserved };
  struct Rejection {
    Error error;
    Conflict conflict = Conflict::None;
  };

  // Opening the run.
  void recover();
  void decideIfKnown(bool known);
  void decide();
  [[nodiscard]] std::optional<Rejection> rejectionBy(const channel::ChannelState& found) const;
  [[nodiscard]] Error offsetError(bool knows_key) const;
  /// Returns true if marks that a peer has not delivered yet could change whether `decide` accepts the request.
  [[nodiscard]] bool mayLackMarks(const channel::ChannelState& found) const;
  [[nodiscard]] bool renews(const channel::ChannelState& found) const;
  void resume(const channel::ChannelState& found, const channel::Body& body);
  void takeOver();
  void beginRun(const channel::ChannelState& found);
  void open(const channel::ChannelState& found, channel::Step step);
  void opened(const channel::Submission& outcome);
  // Writing the body.
  void work();
  [[nodiscard]] bool skipStored();
  /// Completes a request with `?end=pause` that contained no new bytes.
  void finishIdlePause();
  void consume(std::size_t size);
  /// Appends as much of the buffered input as possible. Returns false if it has to wait for the event log, the
  /// InflightLimiter, a rate limit or the next loop iteration.
  bool write();
  void yield();
  [[nodiscard]] bool reserveSlots();
  void appendLot(Submissions pieces);
  [[nodiscard]] Result<Submissions> cutPieces();
  /// Applies the rate limits and filters to an event. Afterward, `cut` may point into `changes`. Returns false if the
  /// event must wait for a rate limit.
  [[nodiscard]] Result<bool> admit(BodyCutter::Cut& cut, Filters::Changes& changes);
  /// Passes an event of the body through the filters. Returns false, and sets `filter_error_`, if it does not pass.
  [[nodiscard]] bool filter(const BodyCutter::Cut& cut, Filters::Changes& changes);
  void onPieceStored(const channel::Submission& outcome);
  void setReading(bool reading);
  // Finishing the request.
  void close();
  void pause();
  /// Replies with success. First waits briefly for peers to receive `mark`, unless appending the request's last mark
  /// already involves waiting for peers or an event log.
  void succeed(const Identity& mark);
  void finish(const Result<void>& confirmed);
  void failAppend(const channel::Submission& outcome);
  void failSuperseded();
  void end(std::optional<Error> refusal);
  void reply(std::optional<Error> refusal);

  [[nodiscard]] channel::WriterMark nextMark(channel::Step step);
  void appendMark(const channel::WriterMark& mark, Source source, std::function<void(const channel::Submission&)> done);
  [[nodiscard]] Source lastSource() const;
  [[nodiscard]] channel::ChannelState snapshot() const {
    return appender_.shared().journal.runs().state(config_.channel);
  }
  [[nodiscard]] std::string_view unread() const { return std::string_view(buffer_).substr(used_); }

  Appender& appender_;
  const Config config_;
  const std::unique_ptr<Client> client_;
  BodyCutter cutter_;
  State state_ = State::Opening;
  std::string buffer_;  ///< after the first `used_` bytes, holds the body from offset `at_` on
  std::size_t used_ = 0;
  std::uint64_t at_ = 0;
  std::optional<std::uint64_t> digest_;  ///< digest of the body up to `at_`; nullopt if its start was not sent
  channel::Body stored_;                 ///< the part of the body that the channel has stored
  Identity last_id_;                     ///< ID of the body's newest event
  channel::WriterMark mark_;             ///< fields common to all marks, and the newest chunk's offset
  /// The number of the channel's current writer, which `tick` reads to detect a takeover. Null before this writer has
  /// opened the run, and after it has finished or lost it.
  std::shared_ptr<const std::atomic<std::uint64_t>> turn_;
  std::uint64_t opened_run_ = 0;  ///< the run that this writer has written to
  Clock::time_point marked_at_;
  std::size_t on_way_ = 0;  ///< chunks in flight
  std::size_t slice_ = kSlice;
  std::size_t cuts_ = 0;  ///< cuts since the writer last yielded
  Reservation reservation_ = Reservation::None;
  Conflict conflict_ = Conflict::None;
  std::optional<Error> filter_error_;  ///< why the event at `at_` did not pass the filters
  /// The filters' result for the event at `at_`, while it waits for a rate limit. Filters see each event only once.
  std::unique_ptr<Filters::Changes> held_changes_;
  const char* hint_ = nullptr;  ///< explains to the client why some of its bytes were not stored
  int tries_ = 0;
  bool reopened_ = false;  ///< the Open in flight repeats an accepted Begin or Open with a higher writer number
  bool caught_up_ = false;
  int recoveries_ = 0;
  bool reading_ = false;
  bool body_ended_ = false;
  bool held_back_ = false;  ///< waiting for a rate limit
};

/// How long `?end=done` waits for marks from peers. The End must follow every body that was acknowledged with 200, so
/// the wait covers the longest time for which such marks can be buffered.
inline constexpr Duration kDoneTimeout{6000};

/// The parameters of a request with `?end=`.
struct EndRequest {
  channel::Ending ending = channel::Ending::None;
  std::uint64_t key = 0;    ///< hash of the request's Idempotency-Key; see channel::WriterMark::key
  std::string detail = {};  ///< explanation for readers; unused if the ending is `done`
};

/// Creates the End entry for the run in `found`. The End applies whichever writer the run has. [any]
[[nodiscard]] channel::EntryRef endOf(const Shared& shared, std::string_view channel,
                                      const channel::ChannelState& found, const EndRequest& request);

}  // namespace sse::publish
