#include "channel/values/value_intake.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <tuple>
#include <utility>

#include "channel/frame.h"
#include "channel/version_vector.h"

namespace sse::channel {
namespace {

bool hasReservedName(const Entry& entry) { return isReservedForValues(eventNameOf(entry)); }

/// Returns why a `latest` group rejects the entry, or null if it is allowed. A value must be the same for all readers.
/// The end of a run is allowed, because the run may have begun before the group was configured.
const char* faultOf(const Entry& entry) {
  if (entry.kind() == EventKind::Restricted) return "a restricted event";
  if (entry.kind() == EventKind::Several) return "an event for several channels";
  if (entry.step() != Step::None) return entry.step() == Step::End ? nullptr : "a run";
  return entry.kind() == EventKind::Channel && hasReservedName(entry)
             ? "a reserved name, such as reset, current or removed"
             : nullptr;
}

std::int64_t costOf(const Entry& entry) {
  return isRemoval(entry) ? 0 : static_cast<std::int64_t>(ValueTable::bytesOf(entry));
}

/// Returns the stamp, which is stored in big-endian order after the idempotency key.
std::uint64_t stampIn(std::string_view idempotency) {
  std::uint64_t stamp = 0;
  for (const char byte : idempotency.substr(kIdempotencyKeySize)) stamp = stamp << 8U | static_cast<std::uint8_t>(byte);
  return stamp;
}

std::string withStamp(std::string_view key, std::uint64_t stamp) {
  std::string bytes(key);
  bytes.resize(kStampedSize);
  for (auto byte = bytes.rbegin(); stamp != 0; stamp >>= 8U) *byte++ = static_cast<char>(stamp);
  return bytes;
}

std::uint64_t stampOf(const Entry& entry) {
  if (isStamped(entry.idempotency())) return stampIn(entry.idempotency());
  return entry.hasAge() ? stampOfNow() - std::uint64_t{entry.view().age_ms} * 1000 : 0;
}

}  // namespace

bool ValueIntake::isChange(const Entry& entry) const {
  const bool is_event = entry.kind() == EventKind::Channel && hasData(entry.body()) && !hasReservedName(entry);
  return (is_event || entry.kind() == EventKind::DeleteChannel) && !isMark(entry.idempotency()) &&
         groups_.has(entry.channel());
}

std::shared_ptr<const Error> ValueIntake::refusalOf(const Entry& entry, Pending& pending) {
  if (const char* fault = faultOf(entry)) {
    auto name = groups_.has(entry.channel()) ? entry.channel() : "";
    forEachName(entry.moreChannels(), [&](std::string_view more) { name = groups_.has(more) ? more : name; });
    if (name.empty()) return nullptr;
    return std::make_shared<const Error>(
        invalid("latest: expected a plain event as the value of \"" + std::string(name) + "\", got " + fault));
  }
  if (!isChange(entry)) return nullptr;
  if (!can_save) {
    ++counts_.unsavable;
    return std::make_shared<const Error>(
        Error{Code::Unavailable, "latest: storage cannot save current values, so changes are rejected; retry later"});
  }
  // With an event log, removals stay in memory until they are saved, so new channels must wait if there are too many.
  // Without an event log, the next sweep discards the excess removals.
  const bool is_crowded = names_.followsLog() && table_.rows().removal_bytes > limits_.value_budget;
  const bool has_to_wait = is_crowded && table_.find(entry.channel()) == nullptr;
  if (!has_to_wait) return reserve(entry, pending);
  ++counts_.refused;
  return std::make_shared<const Error>(
      Error{Code::Unavailable, "latest: too many removals are waiting to be saved; retry later"});
}

/// Returns an error if the entry would enlarge the table beyond its budget, or beyond what the node's memory allows.
std::shared_ptr<const Error> ValueIntake::reserve(const Entry& entry, Pending& pending) {
  const auto& rows = table_.rows();
  const Value* old = table_.find(entry.channel());
  auto& before = pending.bytes.try_emplace(entry.channel(), old != nullptr ? costOf(*old->entry) : 0).first->second;
  const auto growth = costOf(entry) - before;
  const auto total = static_cast<std::int64_t>(rows.value_bytes) + pending.growth + growth;
  if (growth > 0 && std::cmp_greater(total, limits_.value_budget)) {
    ++counts_.refused;
    return overValueBudget();
  }
  if (growth > 0 && std::cmp_greater(total, before > 0 ? limits_.memory.larger_values : limits_.memory.new_values)) {
    ++counts_.short_of_memory;
    static const auto error = std::make_shared<const Error>(
        Error{Code::Unavailable,
              "memory: the node is too full for a new or larger value; retry later, or remove other values"});
    return error;
  }
  before += growth;
  pending.growth += growth;
  return nullptr;
}

void ValueIntake::stamp(EntryRef& entry) {
  if (!isChange(*entry)) return;
  auto event = entry->view();
  const auto stamped = withStamp(idempotencyKeyIn(event.idempotency), std::max(stampOfNow(), highest_stamp_ + 1));
  event.idempotency = stamped;
  entry = Entry::make(event);
}

void ValueIntake::add(const EntryRef& entry, std::int64_t now_us) {
  if (entry->kind() == EventKind::Hole) return noteLoss();
  if (state == State::Stale || !isChange(*entry)) return;
  const Value* old = table_.find(entry->channel());
  if (names_.followsLog()) {
    const auto place = placeOf(entry->identity().number);
    const bool wins = old == nullptr || old->place < place;
    if (wins && !table_.rows().by_place.contains(place)) table_.put({entry, place}, now_us);
  } else if (old == nullptr || old->entry->identity() != entry->identity()) {
    merge(entry, stampOf(*entry), now_us);
  }
}

/// Each node assigns its own timestamp to an event that has none, and the nodes converge on the latest of these.
/// Timestamps never reorder the events that one node has published.
void ValueIntake::merge(const EntryRef& entry, std::uint64_t stamp, std::int64_t now_us) {
  if (!isChange(*entry)) return;
  const Identity& id = entry->identity();
  bool wins = true;
  if (Value* old = table_.find(entry->channel())) {
    const Identity& old_id = old->entry->identity();
    if (old_id.origin == id.origin) {
      wins = id.number > old_id.number;
      stamp = std::max(stamp, old->stamp);
      old->stamp = stamp;
    } else {
      wins = std::tie(stamp, id) > std::tie(old->stamp, old_id);
    }
  }
  highest_stamp_ = std::max(highest_stamp_, stamp);
  if (wins) table_.put({entry, placeOf(++changes_), stamp}, now_us);
}

void ValueIntake::addEarlier(const EntryRef& entry) {
  if (isChange(*entry) && table_.find(entry->channel()) == nullptr) table_.put({entry, ++earlier_}, 0);
}

void ValueIntake::noteLoss() {
  if (names_.followsLog()) state = State::Stale;
}

bool ValueIntake::sweep(std::int64_t now_us, std::size_t most) {
  const auto& rows = table_.rows();
  const auto each = 1 + table_.views.crowd() / 8;
  for (std::size_t steps = 0; state == State::Serving && !rows.removals.empty(); steps += each) {
    const auto [place, came_us] = *rows.removals.begin();
    const bool is_old = came_us + groups_.removalLifeUs() <= now_us;
    if (!is_old && rows.removal_bytes <= limits_.value_budget / 4) break;
    if (names_.followsLog() && numberAt(place) > saved) break;
    if (steps >= most) return true;
    if (!is_old) ++counts_.forgotten_early;
    const Value removal = table_.forget(*rows.by_place.at(place));
    if (forgotten_.size() == VersionVector::kLimit) forgotten_.erase(forgotten_.begin());
    auto& newest = forgotten_[removal.entry->identity().origin];
    if (removal.stamp > newest.stamp) newest = {removal.entry->identity().number, removal.stamp};
  }
  return false;
}

const std::shared_ptr<const Error>& overValueBudget() {
  static const auto refusal = std::make_shared<const Error>(
      Error{Code::LimitReached,
            "latest: not enough memory for a new or larger value; remove other values, or raise latest.budget"});
  return refusal;
}

std::uint64_t stampOfNow() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

}  // namespace sse::channel
