#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "stream/close_reason.h"

namespace sse::stream {

/// What the user lookup needs to know about an open stream's past. Only streams with an identity or a chosen client ID
/// have a trace, and delivering an event does not touch it. Times are in seconds on the loop's clock.
struct StreamTrace {
  static constexpr std::size_t kMaxGaps = 5;

  struct SentGap {
    std::string data;  ///< the JSON object of the `gap` event
    std::uint32_t sent_at = 0;
  };

  std::string first_id;       ///< the ID after which the stream started; empty for current values
  std::vector<SentGap> gaps;  ///< the latest kMaxGaps, oldest first
  std::uint32_t gaps_total = 0;
  bool revoked = false;  ///< the stream is about to close because its credentials were revoked

  void addGap(std::string_view data, std::uint32_t now_s) {
    if (gaps.size() == kMaxGaps) gaps.erase(gaps.begin());
    gaps.push_back({std::string(data), now_s});
    ++gaps_total;
  }
};

/// An open or closed stream as the user lookup shows it. It refers to neither the session nor the journal.
struct StreamRecord {
  static constexpr std::size_t kMaxChannels = 50;

  std::string client;
  std::string identity;
  std::vector<std::string> channels;  ///< the first kMaxChannels, without presence channels
  std::uint32_t channels_total = 0;
  std::uint32_t age_s = 0;
  std::string last_id;  ///< everything up to this ID was written to the connection; empty for current values
  StreamTrace trace;
};

struct ClosedStream : StreamRecord {
  std::int64_t closed_at_us = 0;  ///< on the loop's clock
  CloseReason reason = CloseReason::Client;
};

}  // namespace sse::stream
