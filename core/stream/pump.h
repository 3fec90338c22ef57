#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <sys/types.h>
#include <sys/uio.h>
#include <unordered_set>
#include <vector>

#include "channel/older_events.h"
#include "stream/gzip.h"
#include "stream/naming.h"
#include "stream/search_queue.h"
#include "stream/session.h"
#include "stream/stall_budget.h"

namespace sse::stream {

class Streamer;

/// Brings one session that is not in step further, straight from the journal: the rest of a half-written entry, a
/// resume with its gaps, several channels, targeted events, HTTP/1.0. One read and one gathered write per run. Owned by
/// the Streamer; its buffers serve all sessions of the loop in turn. [loop]
class Pump {
 public:
  explicit Pump(Streamer& owner);

  /// One round; queues the session again where there is more and the socket takes it. With `older`, the round sends
  /// that page, and forgets what the socket does not take: the session asks again.
  void run(Session& session, const channel::OlderEvents::Page* older = nullptr);
  /// Queues the streams of values that have untracked patterns. Call it when any value has changed.
  void wakeUntracked();

 private:
  /// A Prefix is text that belongs to the Body after it: once the Prefix is begun, the Body has to follow.
  enum class What : std::uint8_t { Rest, Entry, Prefix, Body, Partial, Gap, Hole, Dictionary };
  struct Part {
    What what = What::Rest;
    std::uint64_t position = 0;             ///< the cursor once its first byte is out; 0: where it is
    const channel::Entry* entry = nullptr;  ///< of Entry, Body, Partial and Dictionary
    GzipState gzip = {};                    ///< of a stream in gzip, behind it
    const channel::Entry* move = nullptr;   ///< of an Entry that is a join or leave, as it is in the journal
  };

  void collect(Session& session);
  void collectEntries(Session& session);
  void collectValues(Session& session, ValueReader& values);
  [[nodiscard]] bool mustWait(Session& session, const ValueReader& values) const;
  void addRendered(const Session& session, std::string_view bytes);
  /// Returns true, and parks the stream, if its tap would copy a large event while the buffer budget is short.
  [[nodiscard]] bool mustWaitForBuffers(Session& session, std::size_t first);
  [[nodiscard]] std::size_t stalledLimit() const;
  bool read(Session& session, channel::Query& query);
  void readPage(Session& session, const channel::Query& query);
  bool askOlder(Session& session, const channel::Query& query);
  bool enterLog(Session& session, channel::Query& query) const;
  [[nodiscard]] bool missesDropped(const Session& session, const channel::Query& query) const;
  void tellGone(Session& session, std::string_view channel, std::uint64_t deleted) const;
  void addGapsForTruncatedRuns(Session& session, const channel::Query& query) const;
  void addGapsForDiscontinuity(Session& session, const channel::Query& query, const channel::Entry& entry) const;
  void addEntries(Session& session, std::size_t first);
  void addFinalId(const Session& session);
  void addEvent(const Session& session, const channel::EntryRef& entry);
  void addOwnFrame(const Session& session, const channel::EntryRef& entry, Part part);
  void addWithPrefix(const Session& session, std::string_view prefix, Part part);
  void addPacked(const Session& session, const Packed& packed, Part part);
  [[nodiscard]] static std::uint32_t gzipReaders(const Session& session, const channel::Entry& entry);
  void add(std::string_view bytes, Part part);
  bool addGaps(Session& session, std::uint64_t upto);
  [[nodiscard]] static bool closes(const Session& session, const channel::Entry& entry);
  void addHole(Session& session, const channel::Entry& hole, std::uint64_t before);
  [[nodiscard]] static std::string_view shownTo(const Session& session, std::string_view gaps);
  /// Whether the client gets something for this entry.
  [[nodiscard]] bool isDue(const Session& session, const channel::Entry& entry) const;
  /// Alive until the next `run`.
  [[nodiscard]] std::string_view frameOf(const Session& session, const channel::Entry& entry);
  [[nodiscard]] std::string_view framed(const Session& session, std::string_view block);
  ssize_t write(Session& session);
  bool send(Session& session);
  std::size_t sentUpTo(Session& session, std::size_t sent);
  void account(const Session& session, std::size_t delivered, const channel::Entry* oldest);
  void finish(Session& session);
  void runAgain(Session& session);
  void chargeStall(Session& session);
  void tellCurrent(Session& session);
  void tellPosition(Session& session, const std::string& lines_behind);

  Streamer& owner_;
  StallBudget stalls_;
  SearchQueue searches_;
  NamedFrames named_frames_;
  std::unordered_set<std::uint32_t> untracked_;  ///< slots of the streams for `wakeUntracked`
  std::unordered_set<std::uint32_t> parked_;     ///< slots of the streams that wait for the buffer budget
  Registration parked_timer_;
  std::vector<channel::EntryRef> entries_;
  std::vector<channel::Log*> logs_;
  std::vector<iovec> iov_;
  std::vector<net::Piece> pieces_;
  std::vector<Part> parts_;
  std::vector<std::unique_ptr<std::string>> texts_;  ///< keeps text parts alive during the write
  std::vector<channel::EntryRef> frames_;            ///< and packed ones
  std::vector<std::string> holes_;                   ///< the gap events of each Hole part, in order
  GzipState gzip_;                                   ///< of a stream in gzip, behind what was collected
  channel::Answer answer_;
  const channel::OlderEvents::Page* older_ = nullptr;  ///< of this round
  std::size_t gaps_ = 0;                               ///< of the session's, how many were collected
  bool skips_duplicates_ = false;                      ///< as Session::skipsDuplicates
  bool parks_ = false;                                 ///< the stream waits for the buffer budget after this round
  std::size_t written_ = 0;                            ///< bytes that the socket has accepted in this round
  std::optional<CloseReason> end_;                     ///< the stream ends behind what was collected
};

}  // namespace sse::stream
