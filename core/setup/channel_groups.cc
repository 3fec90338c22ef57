#include "setup/channel_groups.h"

#include <algorithm>

#include "sse/channel_pattern.h"

namespace sse::setup {
namespace {

std::vector<std::string> textsOf(const std::vector<Settings>& items) {
  std::vector<std::string> texts;
  texts.reserve(items.size());
  for (const auto& item : items) texts.push_back(item.string("match"));
  return texts;
}

channel::Slow slowOf(const std::string& name) {
  if (name == "skip") return channel::Slow::Skip;
  return name == "latest" ? channel::Slow::Latest : channel::Slow::Close;
}

}  // namespace

ChannelGroups::ChannelGroups(const config::Values& values)
    : items_(values.objects("channels")), patterns_(textsOf(items_)) {}

channel::Limits ChannelGroups::in(channel::Limits limits) const {
  limits.groups = patterns_;
  for (const auto& item : items_) {
    channel::Policy policy{limits.history_events, limits.history_bytes, limits.history_age_ms,
                           slowOf(item.string("slow")), item.boolean("latest")};
    if (item.has("history.max_events")) policy.events = static_cast<std::size_t>(item.integer("history.max_events"));
    if (item.has("history.max_bytes")) policy.bytes = item.size("history.max_bytes");
    if (item.has("history.max_age")) policy.age_ms = item.duration("history.max_age").count();
    limits.ages_differ = limits.ages_differ || item.has("history.max_age");
    limits.policies.push_back(policy);
  }
  return limits;
}

bool ChannelGroups::hasPresence(std::string_view channel) const {
  const auto group = patterns_.find(channel);
  return group < items_.size() && items_[group].boolean("presence");
}

std::vector<std::string> ChannelGroups::withPresence() const {
  std::vector<std::string> texts;
  for (const auto& item : items_) {
    if (item.boolean("presence")) texts.push_back(item.string("match"));
  }
  return texts;
}

std::vector<std::uint64_t> ChannelGroups::rates() const {
  std::vector<std::uint64_t> rates;
  rates.reserve(items_.size());
  for (const auto& item : items_) {
    rates.push_back(item.has("publish_rate") ? static_cast<std::uint64_t>(item.integer("publish_rate")) : 0);
  }
  return rates;
}

std::vector<std::string> wrongGroups(const config::Values& values) {
  std::vector<std::string> problems;
  const auto texts = textsOf(values.objects("channels"));
  for (std::size_t i = 0; i < texts.size(); ++i) {
    const auto where = "channels: item " + std::to_string(i + 1) + ": match: ";
    const bool is_pattern = texts[i].find('*') != std::string::npos;
    const auto pattern = ChannelPattern::wildcard(texts[i]);
    if (is_pattern && !pattern) problems.push_back(where + pattern.error().text);
    if (std::find(texts.begin(), texts.begin() + static_cast<std::ptrdiff_t>(i), texts[i]) !=
        texts.begin() + static_cast<std::ptrdiff_t>(i)) {
      problems.push_back(where + "duplicate pattern \"" + texts[i] + "\"; only the first group with a pattern applies");
    }
  }
  return problems;
}

std::vector<std::string> unusedGroups(const config::Values& values) {
  std::vector<std::string> unused;
  const auto texts = textsOf(values.objects("channels"));
  const match::PatternList groups(texts);
  for (std::size_t i = 0; i < texts.size(); ++i) {
    const auto pattern = ChannelPattern::wildcard(texts[i]);
    const auto first = pattern ? groups.findForAll(pattern->beginning()) : groups.find(texts[i]);
    if (first >= i) continue;
    unused.push_back("channels: item " + std::to_string(i + 1) + " (" + texts[i] + ") has no effect, because item " +
                     std::to_string(first + 1) + " (" + texts[first] +
                     ") matches all of its channels; move it before that item");
  }
  return unused;
}

}  // namespace sse::setup
