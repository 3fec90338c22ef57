#pragma once

#include <cstdint>
#include <hiredis/hiredis.h>
#include <memory>
#include <span>
#include <string_view>

namespace sse::redis {

/// A complete reply from the server. Views of its strings stay valid for as long as a reference to it exists.
using Reply = std::shared_ptr<const redisReply>;

/// Returns the reply's string, or an empty one if the reply has another type. [any]
inline std::string_view textOf(const redisReply& reply) {
  return reply.str == nullptr ? std::string_view() : std::string_view(reply.str, reply.len);
}

/// Returns the items of an array, or an empty span if the reply has another type. [any]
inline std::span<redisReply* const> itemsOf(const redisReply& reply) {
  if (reply.type != REDIS_REPLY_ARRAY) return {};
  return {reply.element, reply.elements};
}

/// Returns the string at `index` of an array, or an empty one if the item is missing or has another type. [any]
inline std::string_view textAt(const redisReply& reply, std::size_t index) {
  const auto items = itemsOf(reply);
  return index < items.size() ? textOf(*items[index]) : std::string_view();
}

/// Returns the integer at `index` of an array, or 0 if the item is missing or has another type. [any]
inline std::int64_t numberAt(const redisReply& reply, std::size_t index) {
  const auto items = itemsOf(reply);
  return index < items.size() && items[index]->type == REDIS_REPLY_INTEGER ? items[index]->integer : 0;
}

/// Like numberAt, for a number that is never negative. [any]
inline std::uint64_t unsignedAt(const redisReply& reply, std::size_t index) {
  return static_cast<std::uint64_t>(numberAt(reply, index));
}

}  // namespace sse::redis
