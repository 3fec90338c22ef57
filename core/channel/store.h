#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "channel/entry.h"
#include "channel/hash_index.h"
#include "channel/log.h"
#include "channel/position_names.h"
#include "channel/stored_log.h"
#include "match/pattern.h"

namespace sse::channel {

/// The channels without readers, in the order of their last use. Each link is in the log itself, so a change costs a
/// few pointers. Owned by the Store, under the journal's lock.
class IdleOrder {
 public:
  /// `log` was used at `now_us`: it goes to the end.
  void touch(StoredLog& log, std::int64_t now_us);
  /// Nothing happens if `log` is not in the order.
  void remove(StoredLog& log);
  /// The channel that was not used for longest; null if there is none.
  [[nodiscard]] StoredLog* oldest() const { return oldest_; }

 private:
  StoredLog* oldest_ = nullptr;
  StoredLog* newest_ = nullptr;
};

/// Finds events by the ids that their publishers gave them, for clients that resume by such an id. Several events may
/// have the same. Owned by the Store.
class PublisherIds {
 public:
  /// Entries without such an id are ignored.
  void add(const Log* log, Entry* entry);
  void remove(const Log* log, const Entry* entry);
  /// Has the processor fetch what `add` or `remove` will read.
  void prefetch(const Log* log, const Entry& entry) const;
  /// The oldest entry of `log` with `id` for which `seen` is true, or null.
  [[nodiscard]] const Entry* oldest(const Log* log, std::string_view id,
                                    const std::function<bool(const Entry&)>& seen) const;

 private:
  struct Place {
    std::uint64_t name;  ///< of log and id; two may share one
    std::uint64_t position;
    auto operator<=>(const Place&) const = default;
  };
  static std::uint64_t nameOf(const Log* log, std::string_view id);

  HashIndex<Entry> oldest_;          ///< of each name
  std::map<Place, Entry*> repeats_;  ///< all others
};

/// A view is the log of a pattern: it has the events of all channels that fit, for the streams that read by the
/// pattern. It goes on for a while after the last of them. This class finds the views of a channel. Owned by the Store;
/// the caller of each function holds the journal's lock.
///
/// Each channel remembers its views until a pattern comes or goes. Until then, patterns that do not fit cost a publish
/// nothing. Afterwards the next publish to each channel looks again: one look-up for each length of
/// match::Pattern::beginning, then a match with each pattern of that beginning. For `*/eu` the beginning is empty.
class Views {
 public:
  /// `log` has the name of a pattern.
  void add(StoredLog& log);
  void remove(const StoredLog& log);
  /// The logs whose patterns fit the channel.
  [[nodiscard]] const std::vector<StoredLog*>& of(StoredLog& channel);

 private:
  struct View {
    match::Pattern pattern;
    StoredLog* log;
  };
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
  };
  using Group = std::unordered_map<std::string, std::vector<View>, Hash, std::equal_to<>>;

  std::map<std::size_t, Group> groups_;  ///< by the length of the patterns' beginnings
  std::uint64_t changes_ = 0;
};

/// How an entry gets into the Store.
struct Arrival {
  Identity identity;
  std::int64_t now_us = 0;
  bool from_sync = false;  ///< late history, or the `gap` behind it: see Arrivals
  bool hidden = false;     ///< as Entry::hidden
};

/// All entries of the node by position, and all channels by name. An entry is an event, a deletion or a lost range. The
/// store only keeps them together: Retention decides what is kept. Owned by the journal; the caller of each function
/// holds the journal's lock.
/// Always holds: an entry is in the list of all entries, in the log of at least one of its channels and in every index,
/// or in none of them.
class Store {
 public:
  explicit Store(const PositionNames& names) : names_(names) {}
  ~Store();
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  // Channels.

  /// Null if the channel is not known.
  [[nodiscard]] StoredLog* find(std::string_view channel) const;
  /// The channels that fit, which the pattern's own log is none of. Costs a step for each channel that begins as they
  /// do.
  [[nodiscard]] std::vector<StoredLog*> fitting(const match::Pattern& pattern);
  /// The logs of patterns.
  Views views;
  /// A new channel, of which everything up to `floor` counts as gone.
  StoredLog& make(std::string_view channel, std::uint64_t floor);
  /// Forgets a channel without entries.
  void erase(StoredLog& log);
  [[nodiscard]] const HashIndex<StoredLog>& channels() const { return channels_; }
  /// What every subscriber gets, whatever it reads.
  [[nodiscard]] StoredLog& broadcasts() { return broadcasts_; }
  [[nodiscard]] const StoredLog& broadcasts() const { return broadcasts_; }
  /// Channels without readers, by last use.
  IdleOrder idle;

  // Entries.

  /// Gives the entry the next position and adds it to `log`. `recent_bytes`: see StoredLog::push.
  void append(Entry& entry, StoredLog& log, const Arrival& arrival, std::size_t recent_bytes);
  /// Adds the newest entry to one more log. It stays until the last of its logs has let go of it.
  void addTo(Entry& entry, StoredLog& log, std::size_t recent_bytes);
  /// Moves the head by one without an entry, and returns that position.
  std::uint64_t skip() { return ++head_; }
  /// The next entry gets `position`, unless the head is there already. For logs that leave out numbers.
  void skipTo(std::uint64_t position) { head_ = std::max(head_, position - 1); }
  /// Removes the oldest entry of `log` and raises the log's floor to it, unless nobody can miss the entry. The entry
  /// lives until takeRemoved.
  const Entry& removeOldest(StoredLog& log, bool missed);
  /// Removes an entry from one of its logs, if it is there. No floor rises.
  void takeOut(Entry& entry, StoredLog& log);
  /// Removes an entry that one log has, from anywhere in it. No floor rises.
  void remove(Entry& entry);
  /// Hands over what was removed since the last call, so that the caller can free it without the lock.
  [[nodiscard]] std::vector<EntryRef> takeRemoved() { return std::exchange(removed_, {}); }

  /// The newest position.
  [[nodiscard]] std::uint64_t head() const { return head_; }
  [[nodiscard]] Entry* oldest() const { return oldest_; }
  [[nodiscard]] const Entry* newest() const { return newest_; }
  [[nodiscard]] static const Entry* next(const Entry& entry) { return entry.newer_; }
  [[nodiscard]] static const Entry* previous(const Entry& entry) { return entry.older_; }
  /// False if it was removed.
  [[nodiscard]] static bool has(const Entry& entry) { return entry.log_ != nullptr; }
  /// The entry's log, or one of them.
  [[nodiscard]] static StoredLog& logOf(const Entry& entry) { return *entry.log_; }
  [[nodiscard]] bool isInSeveralLogs(const Entry& entry) const {
    return !more_logs_.empty() && more_logs_.contains(&entry);
  }
  /// Whether a channel that fits the pattern of `view` has the entry. Channel `except` does not count.
  [[nodiscard]] bool belongsTo(const StoredLog& view, const Entry& entry, const StoredLog* except = nullptr);
  /// The first entry after `position`, or null.
  [[nodiscard]] const Entry* firstAfter(std::uint64_t position) const;
  /// The oldest event that was sent to one live stream alone (Entry::ephemeral), or null.
  [[nodiscard]] Entry* oldestEphemeral() const { return ephemeral_.empty() ? nullptr : ephemeral_.begin()->second; }
  [[nodiscard]] const PublisherIds& publisherIds() const { return publisher_ids_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t events() const { return events_; }

 private:
  EntryRef letGo(Entry& entry, StoredLog& log);
  EntryRef unlink(Entry& entry);

  const PositionNames& names_;
  HashIndex<StoredLog> channels_;                  ///< by base::hashName; they are owned by the store
  std::map<std::string_view, StoredLog*> sorted_;  ///< channels by name, as soon as `is_sorted_`
  bool is_sorted_ = false;                         ///< somebody has asked for channels by their beginning
  StoredLog broadcasts_{"", 0};
  std::uint64_t head_ = 0;
  Entry* oldest_ = nullptr;
  Entry* newest_ = nullptr;
  std::map<std::uint64_t, Entry*> marks_;                                ///< every 256th entry, to find a position
  std::map<std::uint64_t, Entry*> ephemeral_;                            ///< by position
  std::unordered_map<const Entry*, std::vector<StoredLog*>> more_logs_;  ///< besides Entry::log_
  PublisherIds publisher_ids_;
  std::size_t bytes_ = 0;
  std::size_t events_ = 0;
  std::vector<EntryRef> removed_;
};

}  // namespace sse::channel
