#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "channel/entry.h"
#include "sse/bus.h"
#include "sse/loop.h"
#include "sse/values.h"

namespace sse::replica {

/// Metadata of the *copy*: the current values as saved in the transport's storage, with one *row* per channel. Each
/// node loads its in-memory *table* of values from the copy. A *group* is a channel group with `latest` enabled.
/// docs/internals/formats.md describes the text format of the metadata and of the rows.
struct CopyState {
  Tag log{};  ///< the event log that the numbers in `saved` refer to; all zeros if there is no copy yet
  /// The epoch in the event IDs that rows store and that subscribers of values receive. Changing it makes all nodes
  /// reload the copy, and all those subscribers start over.
  Tag epoch{};
  Tag intact{};  ///< a token that is replaced whenever updates were lost, so that all running nodes log a warning
  /// For each group, its *saved number*: the event number up to which its rows are complete.
  std::map<std::string, std::uint64_t> saved;
  std::string version;  ///< the transport's version of the copy, used to detect concurrent saves
  /// The groups whose rows were rewritten from a node's complete table under the current `intact` token.
  std::set<std::string> rewritten;

  /// Returns the lowest saved number among `groups`, and the highest among all groups, since other groups may cover the
  /// same channels. Returns nullopt if one of `groups` has no saved number.
  [[nodiscard]] std::optional<std::pair<std::uint64_t, std::uint64_t>> rangeOf(
      const std::vector<std::string>& groups) const;
  /// Returns true if one of `groups` has no saved number here, or a lower one than in `other`. `other` must have a
  /// saved number for each of `groups`.
  [[nodiscard]] bool isOlderThan(const CopyState& other, const std::vector<std::string>& groups) const;
  /// Records a save of all changes of `groups` after event `from` and up to event `upto`. This also applies to other
  /// groups that were complete up to `from` and whose channels are all part of one of `groups`.
  void raise(const std::vector<std::string>& groups, std::uint64_t from, std::uint64_t upto);
  /// Returns true if the copy was rewritten from a node's complete table, and no loss has been recorded since.
  [[nodiscard]] bool isRewritten() const;
  /// Returns true if `isRewritten()` is true and the rewrite has covered each of `groups`.
  [[nodiscard]] bool isRewritten(const std::vector<std::string>& groups) const;
  /// Ignores `intact`, `version` and `rewritten`.
  bool operator==(const CopyState& other) const {
    return log == other.log && epoch == other.epoch && saved == other.saved;
  }
};

/// Returns the CopyState::intact to store when a copy is rewritten from a node's table. `intact` comes from the copy
/// that the table was loaded from. Another node can compute the same token to check whether its own table has the same
/// origin, and is therefore equally complete.
[[nodiscard]] Tag rewrittenToken(const Tag& intact);

/// Encodes a value as a row of a copy with this epoch. For a removal, returns a row that deletes the channel's row.
[[nodiscard]] CopyRow rowOf(const channel::Entry& entry, const Tag& epoch);

/// Reads and writes the copy of all current values that a transport stores next to its event log. Only one call may be
/// pending at a time. Each call invokes its callback once, asynchronously, with Code::Timeout if the transport does not
/// respond within 10 s. Owned by SavedValues. [control]
class ValueCopy {
 public:
  struct Rows {
    std::vector<channel::EntryRef> entries;  ///< one entry per row, to be passed to CurrentValues::load
    std::vector<std::string> deleted;        ///< deleted channels; discard their rows from this and earlier pages
    std::string next;                        ///< cursor for the next page, or empty after the last page
  };

  ValueCopy(Bus& bus, Loop& control);

  /// Reads the copy's metadata. Reports Code::Unsupported if its format is unknown.
  void readState(std::function<void(const Result<CopyState>&)> done);
  /// Reads one page of rows. Pass an empty `from` for the first page, and Rows::next for each following one. Rows from
  /// an epoch other than `epoch` get the event number 0. Reports Code::InvalidArgument for a damaged row.
  void readRows(const Tag& epoch, std::string from, std::function<void(const Result<Rows>&)> done);
  /// Saves `changes` together with `state`. Reports Code::Conflict if another node has saved since `state` was read.
  void save(std::span<const channel::EntryRef> changes, const CopyState& state,
            std::function<void(const Result<void>&)> done);
  /// Like `save`, for rows that the caller has encoded.
  void saveRows(std::vector<CopyRow> rows, const CopyState& state, std::function<void(const Result<void>&)> done);

 private:
  using Done = std::function<void(const CopyAnswered&)>;
  std::uint64_t await(Done done);
  void onAnswer(const CopyAnswered& answer);

  Bus& bus_;
  Loop& control_;
  std::uint64_t ticket_ = 0;
  Done done_;
  Registration timeout_;
  Registration answers_;
};

}  // namespace sse::replica
