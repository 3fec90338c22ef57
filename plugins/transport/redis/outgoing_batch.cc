#include "transport/redis/outgoing_batch.h"

#include <algorithm>

#include "sse/units.h"

namespace sse::redis {
namespace {

constexpr std::size_t kMaxBatchEvents = 1'024;  ///< Lua can pass at most 8,000 arguments to a command
constexpr std::size_t kMaxBatchBytes = std::size_t{128} * 1024;

std::string rangesOf(const std::vector<std::uint64_t>& tickets) {
  std::string ranges;
  for (std::size_t first = 0, end = 1; end <= tickets.size(); ++end) {
    if (end < tickets.size() && tickets[end] == tickets[end - 1] + 1) continue;
    ranges += (first == 0 ? "" : ",") + std::to_string(tickets[first]) + "-" + std::to_string(tickets[end - 1]);
    first = end;
  }
  return ranges;
}

/// Whether an event deletes a channel or removes a value. Redis may accept such an event at its memory limit while it
/// rejects others. Events from input plugins are excluded, because they must not overtake an earlier event that the
/// input will retry.
bool isRemoval(const EventView& event) {
  if (event.kind == EventKind::DeleteChannel) return true;
  return event.kind == EventKind::Channel && event.body.starts_with("event: sse-cluster-removed\n") &&
         !event.isOfInput();
}

}  // namespace

bool OutgoingBatch::add(std::uint64_t ticket, const EventView& event) {
  if (!event.idempotency.empty() && !event.isPiece()) {
    const auto name = event.idempotency.substr(0, kKeyNameSize);
    if (!key_names_.insert(name).second) return false;
    std::string value{static_cast<char>(tickets_.size() % 256), static_cast<char>(tickets_.size() / 256)};
    keys_.emplace_back(name, value.append(event.idempotency.substr(name.size())));
  }
  isRemoval(event) ? addRemoval(event) : channels_.push_back(event.channel);
  encoder_.add(event);
  tickets_.push_back(ticket);
  return true;
}

/// The flag `m` lets Redis store a removal at its memory limit. It is omitted if the batch has an earlier event of the
/// same channel, because Redis would reject that event and the removal would overtake it.
void OutgoingBatch::addRemoval(const EventView& event) {
  const bool deletes = event.kind == EventKind::DeleteChannel;
  std::string flags = deletes ? "d" : "";
  if (std::ranges::find(channels_, event.channel) == channels_.end()) flags += 'm';
  if (deletes && may_contain_(event.channel)) flags += 'e';
  removals_.insert(removals_.end(), {std::to_string(tickets_.size()), std::string(event.channel), flags});
}

bool OutgoingBatch::isFull() const { return encoder_.count() >= kMaxBatchEvents || encoder_.size() >= kMaxBatchBytes; }

void OutgoingBatch::appendArguments(std::string_view node, std::vector<std::string_view>& words) {
  arguments_.push_back(std::to_string(tickets_.size()));
  arguments_.push_back(std::string(node) + rangesOf(tickets_));
  arguments_.push_back(encoder_.finish());
  arguments_.push_back(std::to_string(removals_.size() / 3));
  words.insert(words.end(), arguments_.begin(), arguments_.end());
  words.insert(words.end(), removals_.begin(), removals_.end());
  for (const auto& [name, value] : keys_) words.insert(words.end(), {name, value});
}

void forEachTicket(std::string_view ranges, std::uint64_t count,
                   const std::function<void(std::uint64_t ticket)>& each) {
  while (!ranges.empty()) {
    const auto range = ranges.substr(0, ranges.find(','));
    ranges.remove_prefix(std::min(range.size() + 1, ranges.size()));
    const auto dash = range.find('-');
    const auto first = parseNumber<std::uint64_t>(range.substr(0, dash));
    const auto last = dash == std::string_view::npos ? first : parseNumber<std::uint64_t>(range.substr(dash + 1));
    if (!first || !last) return;
    for (auto ticket = *first; ticket <= *last && count > 0; ++ticket, --count) each(ticket);
  }
}

}  // namespace sse::redis
