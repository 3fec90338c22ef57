#include "replica/value_copy.h"

#include <algorithm>
#include <utility>

#include "base/tag.h"
#include "channel/position.h"
#include "channel/values/value.h"
#include "sse/channel_pattern.h"
#include "sse/units.h"

namespace sse::replica {
namespace {

constexpr Duration kTimeout{10'000};
constexpr std::string_view kFormat = "1";
/// A rewritten copy is marked by this prefix in CopyState::intact. A node of version 0.2.0 preserves that field on each
/// save and replaces it on each loss, so it keeps and clears the prefix correctly without knowing about it.
constexpr std::string_view kRewrittenPrefix = "full";
/// Each name in CopyState::rewritten is stored as an extra group with this prefix and the saved number 0. A node of
/// version 0.2.0 takes it for an ordinary group, and so preserves it.
constexpr std::string_view kRewrittenGroup = "\t";

/// Returns the text before the delimiter `sign`, and removes both from `text`.
std::string_view cutAt(char sign, std::string_view& text) {
  const auto part = text.substr(0, text.find(sign));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

std::string textOf(const CopyState& state) {
  std::string lines(kFormat);
  for (const Tag& tag : {state.log, state.epoch, state.intact}) lines.append(" ").append(text(tag));
  lines += '\n';
  for (const auto& [group, number] : state.saved) lines += std::to_string(number) + " " + group + "\n";
  for (const auto& group : state.rewritten) lines.append("0 ").append(kRewrittenGroup).append(group).append("\n");
  return lines;
}

Result<CopyState> parseState(const CopyAnswered& answer) {
  if (!answer.outcome) return answer.outcome.error();
  CopyState state;
  state.version = answer.version;
  std::string_view rest = answer.state;
  if (rest.empty()) return state;
  const Error unknown{Code::Unsupported,
                      "expected a saved copy in format 1; this one may have been written by a newer version"};
  const auto format = cutAt(' ', rest);
  const auto log = base::parseTag(cutAt(' ', rest));
  const auto epoch = base::parseTag(cutAt(' ', rest));
  const auto intact = base::parseTag(cutAt('\n', rest));
  if (format != kFormat || !log || !epoch || !intact) return unknown;
  state.log = *log;
  state.epoch = *epoch;
  state.intact = *intact;
  while (!rest.empty()) {
    const auto number = parseNumber<std::uint64_t>(cutAt(' ', rest));
    if (!number) return unknown;
    const auto group = cutAt('\n', rest);
    if (!group.starts_with(kRewrittenGroup)) {
      state.saved.emplace(group, *number);
    } else if (state.isRewritten()) {
      state.rewritten.emplace(group.substr(kRewrittenGroup.size()));
    }
  }
  return state;
}

Result<ValueCopy::Rows> parseRows(const CopyAnswered& answer, const Tag& epoch) {
  if (!answer.outcome) return answer.outcome.error();
  ValueCopy::Rows rows{{}, {}, answer.next};
  for (const auto& row : answer.rows) {
    if (row.bytes.empty()) {
      rows.deleted.push_back(row.channel);
      continue;
    }
    std::erase(rows.deleted, row.channel);
    EventView event;
    event.channel = row.channel;
    event.body = row.bytes;
    const auto id = channel::parsePosition(cutAt('\n', event.body));
    if (!id || !event.body.ends_with('\n'))
      return invalid("the saved value of \"" + row.channel + "\" is corrupt; delete its row");
    event.id = {epoch, id->identity.origin == epoch ? id->identity.number : 0};
    rows.entries.push_back(channel::Entry::make(event, 0));
  }
  return rows;
}

/// Returns true if every channel of the group `inner` is known to belong to `outer`. A group's name is its pattern,
/// followed by the tab-separated patterns that may exclude channels from it; see ValueGroups::names.
bool includesGroup(const std::string& outer, std::string_view inner) {
  if (outer.find('\t') != std::string::npos) return false;
  const auto pattern = ChannelPattern::wildcard(outer);
  return pattern && pattern->matches(cutAt('\t', inner));
}

}  // namespace

std::optional<std::pair<std::uint64_t, std::uint64_t>> CopyState::rangeOf(
    const std::vector<std::string>& groups) const {
  std::pair<std::uint64_t, std::uint64_t> range{UINT64_MAX, 0};
  for (const auto& group : groups) {
    const auto found = saved.find(group);
    if (found == saved.end()) return std::nullopt;
    range.first = std::min(range.first, found->second);
  }
  for (const auto& [group, number] : saved) range.second = std::max(range.second, number);
  return range;
}

bool CopyState::isOlderThan(const CopyState& other, const std::vector<std::string>& groups) const {
  return std::ranges::any_of(
      groups, [&](const auto& group) { return !saved.contains(group) || saved.at(group) < other.saved.at(group); });
}

void CopyState::raise(const std::vector<std::string>& groups, std::uint64_t from, std::uint64_t upto) {
  for (auto& [name, number] : saved) {
    const auto includes = [&inner = name](const auto& group) { return group == inner || includesGroup(group, inner); };
    if (number >= from && std::ranges::any_of(groups, includes)) number = std::max(number, upto);
  }
}

bool CopyState::isRewritten() const { return text(intact).starts_with(kRewrittenPrefix); }

bool CopyState::isRewritten(const std::vector<std::string>& groups) const {
  return isRewritten() && std::ranges::all_of(groups, [this](const auto& group) { return rewritten.contains(group); });
}

Tag rewrittenToken(const Tag& intact) {
  auto token = base::tagFromBits(base::stableHash(text(intact), 0));
  std::ranges::copy(kRewrittenPrefix, token.begin());
  return token;
}

CopyRow rowOf(const channel::Entry& entry, const Tag& epoch) {
  CopyRow row{std::string(entry.channel()), {}};
  if (isRemoval(entry)) return row;
  row.bytes.append(channel::identityText({epoch, entry.identity().number})).append("\n").append(entry.body());
  return row;
}

ValueCopy::ValueCopy(Bus& bus, Loop& control)
    : bus_(bus),
      control_(control),
      answers_(bus.subscribe<CopyAnswered>([this](const CopyAnswered& answer) { onAnswer(answer); })) {}

std::uint64_t ValueCopy::await(Done done) {
  done_ = std::move(done);
  timeout_ = control_.after(kTimeout,
                            [this] { onAnswer({ticket_, Error{Code::Timeout, "storage did not respond in time"}}); });
  return ++ticket_;
}

void ValueCopy::onAnswer(const CopyAnswered& answer) {
  if (answer.ticket != ticket_ || !done_) return;
  timeout_.cancel();
  std::exchange(done_, nullptr)(answer);
}

void ValueCopy::readState(std::function<void(const Result<CopyState>&)> done) {
  bus_.publish(CopyWanted{await([done = std::move(done)](const CopyAnswered& answer) { done(parseState(answer)); })});
}

void ValueCopy::readRows(const Tag& epoch, std::string from, std::function<void(const Result<Rows>&)> done) {
  const auto ticket = await([epoch, done = std::move(done)](const auto& answer) { done(parseRows(answer, epoch)); });
  bus_.publish(CopyWanted{ticket, std::move(from)});
}

void ValueCopy::save(std::span<const channel::EntryRef> changes, const CopyState& state,
                     std::function<void(const Result<void>&)> done) {
  std::vector<CopyRow> rows;
  rows.reserve(changes.size());
  for (const auto& entry : changes) rows.push_back(rowOf(*entry, state.epoch));
  saveRows(std::move(rows), state, std::move(done));
}

void ValueCopy::saveRows(std::vector<CopyRow> rows, const CopyState& state,
                         std::function<void(const Result<void>&)> done) {
  const auto ticket = await([done = std::move(done)](const CopyAnswered& answer) { done(answer.outcome); });
  bus_.publish(CopyOffered{ticket, state.version, std::move(rows), textOf(state)});
}

}  // namespace sse::replica
