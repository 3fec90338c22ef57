#include "channel/patterns/views.h"

#include <algorithm>
#include <utility>

#include "sse/presence.h"

namespace sse::channel {

void Views::add(StoredLog& log) {
  View& view = all_.emplace(&log, View{match::Pattern::named(log.name()), &log, ++changes_}).first->second;
  const auto& beginning = view.pattern.beginning();
  auto& group = groups_[beginning.size()];
  auto& views = group.views[beginning];
  if (!views.empty()) group.sizes.erase(group.sizes.find(views.size()));
  if (view.pattern.mayBeSlow()) ++group.expressions;
  views.emplace(view.number, &view);
  group.sizes.insert(views.size());
}

void Views::remove(const StoredLog& log) {
  const auto view = all_.extract(&log);
  const auto& beginning = view.mapped().pattern.beginning();
  auto& group = groups_.at(beginning.size());
  auto& views = group.views.at(beginning);
  group.sizes.erase(group.sizes.find(views.size()));
  if (view.mapped().pattern.mayBeSlow()) --group.expressions;
  views.erase(view.mapped().number);
  if (views.empty()) {
    group.views.erase(beginning);
  } else {
    group.sizes.insert(views.size());
  }
  if (group.views.empty()) groups_.erase(beginning.size());
  ++changes_;
}

std::size_t Views::crowd() const {
  constexpr std::size_t kOfExpression = 200;
  std::size_t sum = 0;
  for (const auto& [length, group] : groups_) {
    const std::size_t most = *group.sizes.rbegin();
    sum += most + kOfExpression * std::min(most, group.expressions);
  }
  return sum;
}

const std::vector<StoredLog*>& Views::update(StoredLog& channel, std::vector<StoredLog*>* untried) {
  auto& known = channel.extras().views;
  const std::uint64_t before = std::exchange(known.changes, changes_);
  // Check the number too, because a newer view may reuse the address of a removed one.
  std::erase_if(known.logs, [this, before](const StoredLog* log) {
    const auto view = all_.find(log);
    return view == all_.end() || view->second.number > before;
  });
  const std::string_view name = channel.name();
  if (isPresenceChannel(name)) return known.logs;
  for (const auto& [length, group] : groups_) {
    if (length > name.size()) break;
    const auto views = group.views.find(name.substr(0, length));
    if (views == group.views.end()) continue;
    for (auto next = views->second.upper_bound(before); next != views->second.end(); ++next) {
      View& view = *next->second;
      const auto fitting =
          untried != nullptr ? time_.tryMatch(view.pattern, view.time, name) : view.pattern.matches(name);
      if (fitting.value_or(false)) known.logs.push_back(view.log);
      if (fitting) continue;
      untried->push_back(view.log);
      known.changes = std::min(known.changes, view.number - 1);
    }
  }
  return known.logs;
}

}  // namespace sse::channel
