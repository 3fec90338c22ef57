#include "channel/idempotency.h"

#include <algorithm>

#include "base/digest.h"
#include "base/tag.h"

namespace sse::channel {
namespace {

/// A peer may send fewer bytes than a key has.
std::string_view contentOf(std::string_view key) { return key.substr(std::min(key.size(), IdempotencyIndex::kScope)); }

}  // namespace

std::optional<IdempotencyIndex::Known> IdempotencyIndex::find(std::string_view key, std::int64_t now_us) const {
  const auto found = records_.find(std::string(key.substr(0, kScope)));
  if (found == records_.end()) return std::nullopt;
  const bool same_content = found->second.content == contentOf(key);
  const bool lasts = same_content && key.starts_with(kInputKey);
  if (found->second.until <= now_us && !lasts) return std::nullopt;
  return Known{found->second.identity, same_content};
}

void IdempotencyIndex::remember(std::string_view key, const Identity& identity, std::int64_t now_us) {
  const bool of_input = key.starts_with(kInputKey);
  auto& order = of_input ? of_inputs_ : of_publishers_;
  expire(order, of_input ? kLastingInputKeys : 0, now_us);
  std::string scope(key.substr(0, kScope));
  const std::int64_t until = now_us + kLifeUs;
  records_[scope] = {identity, std::string(contentOf(key)), until};
  order.emplace_back(until, std::move(scope));
}

void IdempotencyIndex::expire(Order& order, std::size_t lasting, std::int64_t now_us) {
  while (order.size() > lasting && (order.front().first <= now_us || order.size() >= kMaxKeys)) {
    const auto& [until, scope] = order.front();
    if (const auto found = records_.find(scope); found != records_.end() && found->second.until == until) {
      records_.erase(found);
    }
    order.pop_front();
  }
}

std::string idempotencyKey(std::string_view channel, std::string_view publisher, std::string_view key,
                           std::string_view content) {
  std::string scope;
  for (const auto part : {channel, publisher, key}) {
    scope += std::to_string(part.size());
    scope += ':';
    scope += part;
  }
  // Who could find another publisher's key would have events of that one taken for repeats. A content that is taken for
  // another harms its own publisher alone.
  std::string out(base::sha256(scope).data(), IdempotencyIndex::kScope);
  const std::uint64_t hash = base::stableHash(content, 1);
  out.append(reinterpret_cast<const char*>(&hash), sizeof hash);
  return out;
}

std::string inputKey(std::string_view owner, std::string_view key, std::string_view content) {
  return idempotencyKey({}, owner, key, content).replace(0, kInputKey.size(), kInputKey);
}

}  // namespace sse::channel
