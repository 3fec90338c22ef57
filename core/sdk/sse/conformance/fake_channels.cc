#include "sse/conformance/fake_channels.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace sse::conformance {
namespace {

void demand(bool holds, const char* finding) {
  if (!holds) throw std::logic_error(finding);
}

bool isChannelName(std::string_view name) {
  const auto control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
  return !name.empty() && name.size() <= 256 && std::ranges::none_of(name, control);
}

/// Validates a Reading. `channel` is the channel of the request's last Change.
void demandGood(const Reading& reading, const std::string& channel) {
  const auto& all = reading.stretches;
  const auto swapped = [](const auto& one, const auto& next) { return next.last != 0 && next.last < one.last; };
  demand(
      !all.empty() && all.back().channel == channel,
      "expected the last stretch to be in the Change's channel, found none; permissions are checked only for a Change");
  demand(std::ranges::adjacent_find(all, swapped) == all.end(),
         "expected stretches in ascending order, found a different order; put the oldest first");
  demand(!reading.bare || (reading.then != nullptr && reading.more != nullptr),
         "expected a bare Reading to set both then and more, found one missing; then is used for HTTP/1.0 clients");
  demand(reading.bare || (reading.then == nullptr) != (reading.more == nullptr),
         "expected a Reading with then or more, found none or both; set one of them");
}

}  // namespace

Reply FakeChannels::run(Next step) {
  std::string channel;
  const std::size_t most_steps = 1000 + 8 * channels.size();
  for (std::size_t i = 0; !std::holds_alternative<Reply>(step); ++i) {
    demand(i < most_steps, "expected a response, found 1000 steps without one; do not retry after an error");
    demand(!std::holds_alternative<Edit>(step),
           "expected an Edit only from decide, found one elsewhere; start with a Change");
    if (const auto* change = std::get_if<Change>(&step)) {
      channel = change->channel;
      step = look(*change);
    } else {
      demandGood(std::get<Reading>(step), channel);
      step = read(std::get<Reading>(step));
    }
  }
  return std::get<Reply>(std::move(step));
}

Next FakeChannels::look(const Change& change) {
  demand(change.decide != nullptr, "expected a Change with decide, found none; set it");
  if (!isChannelName(change.channel)) return Reply{400};
  if (std::ranges::any_of(change.rights, [this](Action right) { return denied.contains(right); })) return Reply{403};
  const auto tail = tailOf(change.channel);
  const auto kind = change.decide(tail).index();
  auto next = change.decide(tail);
  demand(next.index() == kind,
         "expected the same kind of step for the same Tail, found a different one; decide must have no side effects");
  const auto* edit = std::get_if<Edit>(&next);
  if (edit == nullptr) return next;
  demand(edit->then != nullptr, "expected an Edit with then, found none; set it");
  return edit->then(make(change.channel, *edit));
}

Result<std::uint64_t> FakeChannels::make(const std::string& name, const Edit& edit) {
  if (refusal) return *refusal;
  if (taken.contains(name)) return Error{Code::AlreadyExists, "channel: it already contains ordinary published events"};
  if (!channels.contains(name) && !edit.makes) return Error{Code::NotFound, "channel: it does not exist"};
  number_ += 2;  // as if other channels had events, too
  if (edit.erases) {
    channels.erase(name);
    return number_;
  }
  auto& channel = channels[name];
  if (edit.makes) channel = {number_};
  if (edit.data && channel.ended) return Error{Code::AlreadyExists, "channel: it has ended"};
  if (edit.data) channel.events.push_back({number_, *edit.data});
  channel.ended = channel.ended || edit.ends;
  for (const auto& [key, value] : edit.values) channel.values[key] = value;
  std::erase_if(channel.values, [](const auto& each) { return each.second.empty(); });
  return number_;
}

Next FakeChannels::read(const Reading& reading) {
  auto found = finding.value_or(find(reading));
  if (found.events.empty() && found.current && !found.ended && reading.wait > Duration() && meanwhile) {
    const auto& name = reading.stretches.back().channel;
    const auto first = tailOf(name).first;
    std::exchange(meanwhile, {})();
    found = first == 0 || tailOf(name).first == first ? find(reading) : Found{.gone = true};
  }
  if (reading.then && !reading.bare) return reading.then(found);
  auto head = reading.head;
  head.body += reading.more(found);
  return head;
}

Tail FakeChannels::tailOf(const std::string& name) const {
  const auto known = channels.find(name);
  const bool exists = known != channels.end();
  static const Channel none;
  const auto& channel = exists ? known->second : none;
  return {.exists = exists,
          .taken = taken.contains(name),
          .ended = channel.ended,
          .first = channel.first,
          .last = channel.events.empty() ? 0 : channel.events.back().number,
          .log = {'f', 'a', 'k', 'e', '0', '0', '0', '0'},
          .value =
              [&values = channel.values](std::string_view key) {
                const auto value = values.find(std::string(key));
                return value != values.end() ? value->second : std::string();
              },
          .loss = loss};
}

Found FakeChannels::find(const Reading& reading) const {
  Found found;
  for (const auto& stretch : reading.stretches) {
    const bool open = &stretch == &reading.stretches.back();
    auto reached = stretch.after;
    if (const auto known = channels.find(stretch.channel); known != channels.end()) {
      for (const auto& event : known->second.events) {
        if (event.number <= stretch.after || (!open && event.number > stretch.last)) continue;
        reached = found.events.emplace_back(event).number;
      }
      found.ended = open && known->second.ended;
    }
    if (reached < stretch.last) return {.events = std::move(found.events), .lost = true};
  }
  found.current = true;
  return found;
}

}  // namespace sse::conformance
