#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "shared/postgres/parameters.h"
#include "transport/postgres/read_result.h"

namespace sse::postgres::transport {

/// Collects the arguments of one call of `sse_log_append`. The added events must stay valid while more are added.
class AppendCall {
 public:
  /// Returns false if the notice or event has to wait for the next call. An empty call accepts anything.
  bool add(const Notice& notice);
  bool add(const EventView& event);

  [[nodiscard]] std::vector<Parameter> arguments(Parameter token, std::uint64_t reached) const;

 private:
  std::size_t bytes_ = 0;
  std::size_t notice_count_ = 0;
  std::size_t event_count_ = 0;
  std::unordered_set<std::string_view> used_keys_;
  std::unordered_set<std::string_view> deleted_channels_;
  BigintArray notice_kinds_;
  ByteaArray notices_;
  BigintArray kinds_;
  ByteaArray channels_;
  ByteaArray channel_lists_;
  ByteaArray clients_;
  ByteaArray publisher_ids_;
  ByteaArray keys_;
  ByteaArray idempotencies_;
  ByteaArray bodies_;
};

}  // namespace sse::postgres::transport
