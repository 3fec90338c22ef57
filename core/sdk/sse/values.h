#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/build_id.h"
#include "sse/event.h"
#include "sse/result.h"

/// Transport support for channel groups with `latest`, for which nodes keep each channel's current value. A transport
/// declares this support with Guarantees::values. A transport without an event log uses ValueSync, and a persistent
/// transport stores a *saved copy* of the values.
namespace sse {

/// An event of this name removes the value of its channel.
inline constexpr std::string_view kRemovalEvent = "sse-cluster-removed";

/// Asks a peer for the values and removals that this node lacks.
struct ValueQuery {
  std::uint64_t after = 0;          ///< pagination cursor: 0 on a new link, then ValuePage::next
  std::uint64_t groups = 0;         ///< a digest of the requesting node's channel groups
  std::vector<Identity> have = {};  ///< version vector of the events applied to the requester's values, sorted by epoch
};

/// The response to a ValueQuery: one page of values and removals. A *stamp* is a timestamp in microseconds that
/// resolves conflicts between the values of a channel; the higher one wins.
struct ValuePage {
  EventBatch batch = {};
  std::vector<std::uint64_t> stamps = {};  ///< the stamp of each event in `batch`
  std::uint64_t next = 0;
  bool more = false;
  std::vector<Identity> reached = {};    ///< last page only: the requesting node's new ValueQuery::have
  std::vector<Identity> forgotten = {};  ///< for each epoch, the newest evicted removal that the requester lacked
  std::uint64_t missed = 0;              ///< the highest stamp of those removals, or 0 if there are none
};

/// Synchronizes the value tables of two nodes. Values are replicated as ordinary events, so this transfers only what
/// the history could not supply. Owned by the journal. [any]
///
/// Example: call `a.merge(b.read(a.query(next)))`, and repeat it with the page's `next` while `more` is set.
class SSE_PUBLIC ValueSync {
 public:
  virtual ~ValueSync() = default;

  /// Whether the channel is in a group with `latest`.
  [[nodiscard]] virtual bool covers(std::string_view channel) const = 0;
  [[nodiscard]] virtual ValueQuery query(std::uint64_t after) const = 0;
  [[nodiscard]] virtual ValuePage read(const ValueQuery& query) const = 0;
  /// Applies a page. Returns false if this node may hold values whose removals the peer has already evicted.
  virtual bool merge(const ValuePage& page) = 0;
};

/// A row of the saved copy. The copy consists of one row for each channel with a value, and one state string. A
/// transport treats both as opaque and never expires them.
struct CopyRow {
  std::string channel;
  /// The encoded value. In CopyOffered, an empty string deletes the row. In CopyAnswered, it means that the row was
  /// deleted, even if an earlier page returned it.
  std::string bytes;
};

/// A request to read the saved copy. The node has at most one CopyWanted or CopyOffered in flight, and the response
/// repeats its `ticket`. Published by: kernel. For: persistent transports, which respond with CopyAnswered.
struct CopyWanted {
  static constexpr std::string_view kTopic = "values.wanted/1";
  std::uint64_t ticket = 0;
  /// Unset to request the state. Otherwise requests a page of rows: empty for the first page, then CopyAnswered::next.
  /// A row that exists throughout the scan must be returned at least once.
  std::optional<std::string> rows_from = {};
};

/// A request to save rows, followed by a new state string. If another node has saved anything since `version` was read,
/// the transport must store nothing and report Code::Conflict. Published by: kernel. For: persistent transports, which
/// respond with CopyAnswered.
struct CopyOffered {
  static constexpr std::string_view kTopic = "values.offered/1";
  std::uint64_t ticket = 0;
  std::string version;
  std::vector<CopyRow> rows;
  std::string state;
};

/// The response to CopyWanted or CopyOffered. Published by: persistent transports. For: kernel, which subscribes only
/// if it has a group with `latest`.
struct CopyAnswered {
  static constexpr std::string_view kTopic = "values.answered/1";
  std::uint64_t ticket = 0;
  Result<void> outcome = {};
  std::string state = {};          ///< empty if there is no copy yet
  std::string version = {};        ///< returned with the state; the transport chooses its format
  std::vector<CopyRow> rows = {};  ///< about a megabyte at most
  std::string next = {};           ///< the cursor for the next page of rows, or empty after the last page
};

/// Reports whether the saved copy *lags*: the event log may hold old events whose values have not been saved yet. While
/// the copy lags, the log should suspend eviction by age if it can. Until the first report, assume that the copy lags
/// if CopyAnswered has a subscriber. Published by: kernel. For: persistent transports.
struct CopyLagChanged {
  static constexpr std::string_view kTopic = "values.lag/1";
  bool lags = true;
};

}  // namespace sse
