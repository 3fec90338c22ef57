#pragma once

#include <string>

#include <nlohmann/json.hpp>

namespace sse::test {

/// The plugin's settings as a node hands them over: the defaults, and what `changed` has.
inline std::string settingsWith(const nlohmann::json& changed) {
  nlohmann::json settings = {{"redis.servers", {"127.0.0.1:6379"}},
                             {"redis.url", nullptr},
                             {"redis.sentinels", nullptr},
                             {"redis.master", "mymaster"},
                             {"redis.user", nullptr},
                             {"redis.password", nullptr},
                             {"redis.tls", false},
                             {"redis.ca_file", nullptr},
                             {"redis.client_certificate", nullptr},
                             {"redis.client_key", nullptr},
                             {"redis.prefix", "sse"},
                             {"redis.pack", false},
                             {"redis.batch", false},
                             {"redis.index_span", 65536},
                             {"redis.timeout", 10'000},
                             {"redis.max_age", 86'400'000},
                             {"redis.max_bytes", 1 << 30}};
  if (!changed.is_null()) settings.update(changed);
  return settings.dump();
}

}  // namespace sse::test
