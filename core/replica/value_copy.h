#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "channel/entry.h"
#include "sse/bus.h"
#include "sse/loop.h"
#include "sse/values.h"

namespace sse::replica {

/// Metadata of the saved copy of the current values. docs/formats.md describes its text format and that of the rows.
struct CopyState {
  Tag log{};  ///< the event log that the numbers in `saved` refer to; all zeros if there is no copy yet
  /// Epoch of the rows and of readers' IDs. Changing it makes all nodes reload and resets all readers.
  Tag epoch{};
  Tag intact{};  ///< changes whenever updates were lost, so that all running nodes log a warning
  std::map<std::string, std::uint64_t> saved;  ///< for each group, the event number up to which its rows are complete
  std::string version;                         ///< see CopyAnswered::version

  /// Returns the lowest saved number among `groups`, and the highest among all groups, since other groups may cover the
  /// same channels. Returns nullopt if one of `groups` has no saved number.
  [[nodiscard]] std::optional<std::pair<std::uint64_t, std::uint64_t>> rangeOf(
      const std::vector<std::string>& groups) const;
  /// Raises the saved number of each of `groups` to at least `number`.
  void raise(const std::vector<std::string>& groups, std::uint64_t number);
  /// Returns true if the copy was rewritten from a node's complete table, and no loss has been recorded since.
  [[nodiscard]] bool isRewritten() const;
  /// Replaces `intact` with a token for which `isRewritten` is true. `random` makes the token unique.
  void markRewritten(std::uint64_t random);
  /// Ignores `intact` and `version`.
  bool operator==(const CopyState& other) const {
    return log == other.log && epoch == other.epoch && saved == other.saved;
  }
};

/// Encodes a value as a row of a copy with this epoch. For a removal, returns a row that deletes the channel's row.
[[nodiscard]] CopyRow rowOf(const channel::Entry& entry, const Tag& epoch);

/// Reads and writes the copy of all current values that a transport stores next to its event log. Only one call may be
/// pending at a time. Each call invokes its callback once, asynchronously, with Code::Timeout if the transport does not
/// respond within 10 s. Owned by SavedValues. [control]
class ValueCopy {
 public:
  struct Rows {
    std::vector<channel::EntryRef> entries;  ///< in the form that CurrentValues::load expects
    std::vector<std::string> deleted;        ///< channels whose rows on this page or an earlier one are void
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
