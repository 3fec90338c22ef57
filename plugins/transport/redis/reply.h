#pragma once

#include <cstdint>
#include <hiredis/hiredis.h>
#include <memory>
#include <span>
#include <string_view>

namespace sse::redis {

/// What the server answered, whole: texts stay where they are for as long as somebody holds it.
using Reply = std::shared_ptr<const redisReply>;

/// Empty where the reply is no text. [any]
inline std::string_view textOf(const redisReply& reply) {
  return reply.str == nullptr ? std::string_view() : std::string_view(reply.str, reply.len);
}

/// Empty where the reply is no array. [any]
inline std::span<redisReply* const> itemsOf(const redisReply& reply) {
  if (reply.type != REDIS_REPLY_ARRAY) return {};
  return {reply.element, reply.elements};
}

/// Empty where there is no such item, or it is no text. [any]
inline std::string_view textAt(const redisReply& reply, std::size_t index) {
  const auto items = itemsOf(reply);
  return index < items.size() ? textOf(*items[index]) : std::string_view();
}

/// 0 where there is no such item, or it is no number. [any]
inline std::int64_t numberAt(const redisReply& reply, std::size_t index) {
  const auto items = itemsOf(reply);
  return index < items.size() && items[index]->type == REDIS_REPLY_INTEGER ? items[index]->integer : 0;
}

/// The same for a number that is never negative. [any]
inline std::uint64_t unsignedAt(const redisReply& reply, std::size_t index) {
  return static_cast<std::uint64_t>(numberAt(reply, index));
}

}  // namespace sse::redis
