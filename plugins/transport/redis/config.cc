#include "transport/redis/config.h"

#include <algorithm>
#include <utility>

#include "sse/config.h"
#include "sse/url.h"
#include "transport/redis/server_url.h"

namespace sse::redis {

std::string Endpoint::text() const {
  const bool v6 = host.find(':') != std::string::npos;
  return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<Endpoint> Endpoint::of(std::string_view text, std::uint16_t usual_port) {
  if (text.find('/') != std::string_view::npos) {
    return invalid(
        "expected host:port, got a database number; select a database with redis.url, or use "
        "redis.prefix to share a server");
  }
  Url url;
  url.port = usual_port;
  if (!takeHostAndPort(text, url)) {
    return invalid("expected host:port (an IPv6 address in brackets), got \"" + std::string(text) + "\"");
  }
  return Endpoint{std::move(url.host), url.port};
}

namespace {

constexpr std::uint16_t kSentinelPort = 26379;

Result<std::vector<Endpoint>> endpointsOf(const Settings& settings, const char* key, std::uint16_t usual_port) {
  // Check the whole list before quoting any item, because a password with a comma is split into several items.
  const auto may_have_password = [](const std::string& text) {
    return text.find("://") != std::string::npos || text.find_first_of("@=") != std::string::npos;
  };
  if (std::ranges::any_of(settings.list(key), may_have_password)) {
    return invalid(std::string(key) +
                   ": expected host:port, got a URL or credentials; use redis.url or redis.password for those");
  }
  std::vector<Endpoint> endpoints;
  for (const auto& text : settings.list(key)) {
    auto endpoint = Endpoint::of(text, usual_port);
    if (!endpoint) return Error{endpoint.error().code, std::string(key) + ": " + endpoint.error().text};
    endpoints.push_back(std::move(*endpoint));
  }
  return endpoints;
}

}  // namespace

Result<RedisConfig> RedisConfig::of(const Settings& settings, Host& host) {
  RedisConfig config;
  auto servers = endpointsOf(settings, "redis.servers", kServerPort);
  if (!servers) return servers.error();
  auto sentinels = endpointsOf(settings, "redis.sentinels", kSentinelPort);
  if (!sentinels) return sentinels.error();
  config.servers = std::move(*servers);
  config.sentinels = std::move(*sentinels);
  config.master = settings.string("redis.master");
  if (config.servers.empty() && config.sentinels.empty())
    return invalid("redis.servers: expected at least one address, or redis.sentinels");
  const auto prefix = settings.string("redis.prefix");
  if (prefix.empty() || prefix.find_first_of("{}") != std::string::npos)
    return invalid("redis.prefix: expected a non-empty string without braces, got \"" + prefix + "\"");
  config.log = "{" + prefix + "}:log";
  config.head = "{" + prefix + "}:head";
  config.notices = "{" + prefix + "}:presence";
  config.values = "{" + prefix + "}:values";
  config.guard = "{" + prefix + "}:absent";
  config.timeout = settings.duration("redis.timeout");
  config.max_age = settings.duration("redis.max_age");
  config.max_bytes = settings.size("redis.max_bytes");
  config.packs = settings.boolean("redis.pack");
  if (settings.has("redis.batch")) config.batches = settings.boolean("redis.batch");
  config.index_span = static_cast<std::uint64_t>(settings.integer("redis.index_span"));
  auto created = Credentials::create(settings, host);
  if (!created) return created.error();
  config.credentials = std::move(*created);
  if (const auto& url = config.credentials->url()) {
    const std::vector<Endpoint> default_servers{{"127.0.0.1", kServerPort}};
    if (config.servers != default_servers || !config.sentinels.empty()) {
      return invalid("redis.url: cannot be combined with redis.servers or redis.sentinels; remove one of them");
    }
    config.servers = {Endpoint{url->host, url->port}};
    config.database = url->database;
  }
  return config;
}

}  // namespace sse::redis
