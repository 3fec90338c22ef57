#include "sse/descriptor.h"
#include "transport/redis/redis.h"

namespace {

constexpr sse::Option kOptions[] = {
    {.key = "redis.servers",
     .type = sse::OptionType::List,
     .default_text = "127.0.0.1:6379",
     .help = "Redis server, as host:port; if several are listed, the first that responds as a master is used; for a "
             "Redis Cluster, any of its servers or its configuration endpoint"},
    {.key = "redis.sentinels",
     .type = sse::OptionType::List,
     .default_text = nullptr,
     .help = "Redis Sentinel servers, as host:port; if set, the sentinels determine the master and redis.servers is "
             "ignored"},
    {.key = "redis.master",
     .type = sse::OptionType::String,
     .default_text = "mymaster",
     .help = "name of the master in the Sentinel configuration"},
    {.key = "redis.user",
     .type = sse::OptionType::String,
     .default_text = nullptr,
     .help = "user name for Redis authentication"},
    {.key = "redis.password",
     .type = sse::OptionType::String,
     .default_text = nullptr,
     .help = "password for Redis authentication",
     .secret = true},
    {.key = "redis.tls",
     .type = sse::OptionType::Boolean,
     .default_text = "false",
     .help = "connect to Redis using TLS"},
    {.key = "redis.ca_file",
     .type = sse::OptionType::String,
     .default_text = nullptr,
     .help = "PEM file of CA certificates used to verify the servers; defaults to the system trust store",
     .path = true},
    {.key = "redis.client_certificate",
     .type = sse::OptionType::String,
     .default_text = nullptr,
     .help =
         "PEM file containing the client certificate and chain to present to the servers; requires redis.client_key",
     .path = true},
    {.key = "redis.client_key",
     .type = sse::OptionType::String,
     .default_text = nullptr,
     .help = "PEM file containing the private key for redis.client_certificate",
     .path = true},
    {.key = "redis.prefix",
     .type = sse::OptionType::String,
     .default_text = "sse",
     .help = "prefix of all Redis keys; clusters that share a server need different prefixes"},
    {.key = "redis.timeout",
     .type = sse::OptionType::Duration,
     .default_text = "10s",
     .help = "how long a publish request waits for Redis",
     .min = 100,
     .max = 25'000},
    {.key = "redis.max_age",
     .type = sse::OptionType::Duration,
     .default_text = "1d",
     .help = "how long events are kept; must be the same on every node",
     .min = 1'000},
    {.key = "redis.max_bytes",
     .type = sse::OptionType::Size,
     .default_text = "1GiB",
     .help =
         "approximate size of the event log above which the oldest events are deleted; must be the same on every node",
     .min = 1 << 20},
    {.key = "redis.pack",
     .type = sse::OptionType::Boolean,
     .default_text = "false",
     .help = "store pending chunks of a run together as one record; versions before 0.2.0 reject an event log written "
             "this way"},
};

}  // namespace

SSE_DEFINE_PLUGIN(sse::redis::Redis, sse::Kind::Transport, "redis", "0.2.0",
                  "stores the events of all nodes in Redis, in a single order", kOptions);
