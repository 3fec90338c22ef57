#include "stream/settings.h"

#include <algorithm>

#include "base/tag.h"
#include "sse/config.h"

namespace sse::stream {
namespace {

std::int64_t milliseconds(const Settings& settings, const char* key) {
  return settings.has(key) ? settings.duration(key).count() : 0;
}

}  // namespace

StreamSettings StreamSettings::from(const Settings& settings, std::int64_t history_age_ms) {
  StreamSettings out;
  out.heartbeat_ms = milliseconds(settings, "stream.heartbeat");
  out.retry_ms = milliseconds(settings, "stream.retry");
  out.max_age_ms = milliseconds(settings, "stream.max_age");
  out.drain_window_ms = milliseconds(settings, "drain.window");
  out.drain_retry_ms = milliseconds(settings, "drain.retry");
  out.max_channels = static_cast<std::size_t>(settings.integer("stream.max_channels"));
  if (settings.has("stream.stalled_budget")) out.stalled_budget = settings.size("stream.stalled_budget");
  out.expiry_warning_ms = milliseconds(settings, "auth.expiry_warning");
  out.position_s = static_cast<std::uint32_t>(std::clamp<std::int64_t>(history_age_ms / 2000, 30, 300));
  out.gzip = settings.string("stream.compression") == "gzip";
  const char* streams = "limits.streams_per_identity";
  out.streams_per_identity = settings.has(streams) ? static_cast<std::uint64_t>(settings.integer(streams)) : 0;
  out.streams_per_client = static_cast<std::uint64_t>(settings.integer("limits.streams_per_client"));
  const char* clients = "limits.clients_per_channel";
  out.clients_per_channel = settings.has(clients) ? static_cast<std::uint64_t>(settings.integer(clients)) : 0;
  return out;
}

std::int64_t jittered(std::int64_t mean_ms, double part) {
  const auto spread = static_cast<std::int64_t>(static_cast<double>(mean_ms) * part);
  if (spread <= 0) return mean_ms;
  return mean_ms - spread +
         static_cast<std::int64_t>(base::randomNumber() % static_cast<std::uint64_t>(2 * spread + 1));
}

}  // namespace sse::stream
