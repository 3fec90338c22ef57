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

/// The saved copy of the current values: a second stream, which keeps one message for each subject and has no limit of
/// age. It is made when the node first asks. Owned by the plugin; lives on the control thread.
///
/// A save is a Chain with the state at its end. So if another node comes between, the state stays as it was.
///
/// A removed row is an empty message. It cannot simply be deleted: after a crash the server finds replaced messages
/// again, and drops them only if their subject has a newer one. So the stream is compacted from its beginning, two
/// messages for each removal, and nothing before its *floor* is read.
/// Example: it has `1: a=7, 3: b removed, 4: state`. The node adds `a=7` and `floor=4`, and purges all before 4.
class ValueStream {
 public:
  /// By how many bytes a row's message may be larger than its event's.
  static constexpr std::size_t kRowExtra = 256;

  ValueStream(Host& host, const std::string& stream);
  ValueStream(const ValueStream&) = delete;
  ValueStream& operator=(const ValueStream&) = delete;

  /// Whether the node has current values.
  [[nodiscard]] bool isWanted() const { return wanted_; }
  /// Null: there is none now.
  void use(std::shared_ptr<Connection> connection);
  /// True if the server's refusal is about this stream.
  bool forbidden(std::string_view text);
  /// See `purgesSafely`. Without purges, what lies before the floor stays on the servers.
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
  /// `state`: the number of the message that this node has just stored.
  void readOldest(std::uint64_t state);
  void readRecent(std::uint64_t state, Clock::time_point deadline);
  void compactIfSameStream(std::uint64_t state);
  void compact(std::uint64_t state);
  /// `first`: the number of the oldest message.
  void purgeLater(std::uint64_t first);
  void purge(std::uint64_t floor);

  Host& host_;
  std::shared_ptr<Connection> connection_;
  const Asking asking_;
  const std::string of_state_;
  const std::string of_claim_;
  const std::string of_floor_;
  const std::string of_rows_;  ///< how their subjects begin
  const bool wanted_;
  Counter& purges_ = host_.metrics().counter("sse_log_values_purges_total",
                                             "times that removals were purged from the saved copy of current values");
  std::uint64_t ticket_ = 0;        ///< that is to be answered; 0: none
  std::shared_ptr<Source> source_;  ///< for compaction: the oldest messages
  std::shared_ptr<Source> recent_;  ///< for compaction: what other nodes have stored since this node's save
  std::shared_ptr<Source> scan_;    ///< for the node's read of all rows, between whose pages it may save
  ValueCapacity capacity_{host_, asking_.stream};
  std::string created_;             ///< the stream's creation time when the state was last read
  std::uint64_t state_number_ = 0;  ///< of the newest state record that was read
  std::optional<Error> no_room_;    ///< why a save has failed, until any node stores a state record
  std::unique_ptr<Chain> chain_;
  struct {
    std::uint64_t at = 0;  ///< the stream's last number when an unfinished chain was met
    Clock::time_point since;
  } blocked_;
  struct {
    std::int64_t owed = 0;    ///< messages that are still to be compacted; below 0: it is ahead
    std::uint64_t floor = 0;  ///< the last one that this node has read or set
    bool may_purge = false;
    Registration purge;
  } compaction_;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::nats
