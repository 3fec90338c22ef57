#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/host.h"
#include "sse/values.h"
#include "transport/nats/chain.h"
#include "transport/nats/connection.h"
#include "transport/nats/source.h"
#include "transport/nats/value_capacity.h"

namespace sse::nats {

/// The saved copy of the current values. It is a second stream, which keeps one message per subject and has no age
/// limit, and is created on the node's first request. Owned by the plugin; lives on the control thread.
///
/// The copy consists of one *row* for each channel with a value, and a *state record* with the copy's metadata (see
/// sse/values.h). A save writes a *chain*: a series of messages that can be stored only at the expected sequence
/// numbers (see chain.h). The state record comes last, so it is unchanged if another node interrupts the save.
///
/// A removed row is stored as an empty message, which cannot simply be deleted: after a crash, the server recovers
/// replaced messages, and drops them only if their subject has a newer one. Instead, the stream is compacted from its
/// start, by two messages for each removal. Readers ignore everything before the *floor*, where compaction has stopped.
/// For example, given `1: a=7, 3: b removed, 4: state`, the node appends `a=7` and `floor=4`, and purges the messages
/// before 4.
class ValueStream {
 public:
  /// By how many bytes a row's message may be larger than its event's.
  static constexpr std::size_t kRowExtra = 256;

  ValueStream(Host& host, const std::string& stream);
  ValueStream(const ValueStream&) = delete;
  ValueStream& operator=(const ValueStream&) = delete;

  /// Whether the node has current values.
  [[nodiscard]] bool isWanted() const { return wanted_; }
  /// Uses `connection` from now on, and fails any pending request. Pass null while there is no connection.
  void use(std::shared_ptr<Connection> connection);
  /// If the server's permission error `text` concerns this stream, fails the pending request and returns true.
  bool forbidden(std::string_view text);
  /// Sets whether compacted messages may be purged, which is unsafe on old servers (see versions.h). Without purges,
  /// the messages before the floor stay on the servers.
  void allowPurges(bool allowed) { compaction_.may_purge = allowed; }

 private:
  bool begin(std::uint64_t ticket);
  void ask(const std::string& what, const std::string& body, Connection::Answer then);
  void answer(CopyAnswered answer);
  void readState();
  void makeStream(unsigned replicas, std::uint64_t max_bytes);
  void resize(const StreamState& stream, std::uint64_t max_bytes);
  void seekFloor(std::function<void()> then);
  void readRows();
  void onFetched();
  void save(const CopyOffered& offered);
  [[nodiscard]] std::string_view storedOf(const CopyRow& row) const;
  void yieldToClaim(std::uint64_t last, std::uint64_t claimed);
  void beginChain(std::uint64_t after, std::function<void(std::uint64_t last)> stored);
  /// Reads the messages to compact. `state` is the sequence number of the state record that this node has just stored.
  void readOldest(std::uint64_t state);
  void readRecent(std::uint64_t state, Clock::time_point deadline);
  void compactIfSameStream(std::uint64_t state);
  void compact(std::uint64_t state);
  /// Schedules a purge of the messages before the floor. `first` is the sequence number of the stream's oldest message.
  void purgeLater(std::uint64_t first);
  void purge(std::uint64_t floor);

  Host& host_;
  std::shared_ptr<Connection> connection_;
  const Asking asking_;
  const std::string of_state_;
  const std::string of_claim_;
  const std::string of_floor_;
  const std::string of_rows_;  ///< prefix of the rows' subjects
  const bool wanted_;
  Counter& purges_ = host_.metrics().counter("sse_log_values_purges_total",
                                             "times that removals were purged from the saved copy of current values");
  std::uint64_t ticket_ = 0;        ///< ticket of the pending request, or 0
  std::shared_ptr<Source> source_;  ///< for compaction: the oldest messages
  std::shared_ptr<Source> recent_;  ///< for compaction: what other nodes have stored since this node's save
  std::shared_ptr<Source> scan_;    ///< for reading all rows; the node may save between two pages
  ValueCapacity capacity_{host_, asking_.stream};
  std::string created_;             ///< the stream's creation time when the state was last read
  std::uint64_t state_number_ = 0;  ///< sequence number of the newest state record that was read
  std::optional<Error> no_room_;    ///< the out-of-space error of a save, until any node stores a state record
  std::unique_ptr<Chain> chain_;
  struct {
    std::uint64_t at = 0;  ///< the stream's last number when an unfinished chain was found
    Clock::time_point since;
  } blocked_;
  struct {
    std::int64_t owed = 0;    ///< messages that are still to be compacted; negative if compaction is ahead
    std::uint64_t floor = 0;  ///< the last floor that this node has read or set
    bool may_purge = false;
    Registration purge;
  } compaction_;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::nats
