#include "bench/production/targets.h"

#include <optional>

namespace sse::bench {

namespace {

using enum ServerKind;

struct Target {
  const char* row;
  const char* metric;
  const char* title;
  ServerKind baseline;
  std::optional<double> max_ratio = {};
};

constexpr const char* kTlsCrowd = "production-crowd-tls";
constexpr const char* kPlainCrowd = "production-crowd-plain";

constexpr Target kTargets[] = {
    {"production-tls", "bytes", "TLS and HTTP/2: memory per user (bytes)", Nchan, 0.6},
    {"production-tls", "churn_bytes", "TLS and HTTP/2: memory per user after churn (bytes)", Nchan, 0.6},
    {"production-tls", "broadcast_us", "TLS and HTTP/2: CPU per broadcast delivery (µs)", Nchan, 0.75},
    {"production-tls", "connect_us", "TLS and HTTP/2: CPU per connection (µs)", Nchan},
    {"production-plain", "connect_us", "Plain HTTP/1.1: CPU per connection (µs)", Previous, 1.2},
    {"production-plain", "private_p50_us", "Plain HTTP/1.1: latency of a private event, p50 (µs)", Nchan, 1.1},
    {"production-redis", "redis_us", "Three nodes: Redis CPU per event (µs)", Previous, 1.2},
    {"production-redis", "private_p50_us", "Three nodes: latency of a private event, p50 (µs)", Previous, 1.2},
    {"production-redis", "deploy_ms", "Deploy: time until all users have caught up (ms)", Previous},
    {"production-redis", "deploy_p99_us", "Deploy: latency for users who were already there, p99 (µs)", Previous},
    {kTlsCrowd, "connect_p99_us", "A crowd connects with TLS: latency for others, p99 (µs)", Nchan, 0.02},
    {kTlsCrowd, "broadcast_p99_us", "A crowd receives broadcasts with TLS: latency, p99 (µs)", Nchan, 0.05},
    {kTlsCrowd, "disconnect_p99_us", "A crowd disconnects with TLS: latency, p99 (µs)", Nchan, 0.1},
    {kTlsCrowd, "resume_p99_us", "A crowd resumes with TLS: latency, p99 (µs)", Previous, 2},
    {kTlsCrowd, "values_p99_us", "A crowd loads values with TLS: latency, p99 (µs)", Previous, 2},
    {kTlsCrowd, "newcomer_ms", "A crowd connects with TLS: slowest request on a new connection (ms)", Nchan, 0.1},
    {kTlsCrowd, "quiet_p50_us", "No crowd, with TLS: latency, p50 (µs)", Previous, 1.1},
    {kTlsCrowd, "connect_ms", "Time for a crowd to connect with TLS (ms)", Previous, 1.1},
    {kTlsCrowd, "broadcast_ms", "Time for a crowd to receive a broadcast with TLS (ms)", Previous, 1.1},
    {kTlsCrowd, "resume_ms", "Time for a crowd to resume with TLS (ms)", Previous, 1.1},
    {kTlsCrowd, "values_ms", "Time for a crowd to load values with TLS (ms)", Previous, 1.1},
    {kPlainCrowd, "connect_p99_us", "A crowd connects without TLS: latency for others, p99 (µs)", Nchan, 1},
    {kPlainCrowd, "broadcast_p99_us", "A crowd receives broadcasts without TLS: latency, p99 (µs)", Nchan, 0.05},
    {kPlainCrowd, "disconnect_p99_us", "A crowd disconnects without TLS: latency, p99 (µs)", Nchan, 0.1},
    {kPlainCrowd, "resume_p99_us", "A crowd resumes without TLS: latency, p99 (µs)", Previous, 2},
    {kPlainCrowd, "values_p99_us", "A crowd loads values without TLS: latency, p99 (µs)", Previous, 2},
    {kPlainCrowd, "quiet_p50_us", "No crowd, without TLS: latency, p50 (µs)", Previous, 1.1},
    {kPlainCrowd, "connect_ms", "Time for a crowd to connect without TLS (ms)", Previous, 1.1},
    {kPlainCrowd, "broadcast_ms", "Time for a crowd to receive a broadcast without TLS (ms)", Previous, 1.1},
    {kPlainCrowd, "resume_ms", "Time for a crowd to resume without TLS (ms)", Previous, 1.1},
    {kPlainCrowd, "values_ms", "Time for a crowd to load values without TLS (ms)", Previous, 1.1},
};

std::string lineOf(const Target& target, const std::vector<Record>& records) {
  const Figure figure{target.row, target.metric};
  if (!medianOf(records, figure, Ours)) return {};
  std::string line = std::string("| ") + target.title;
  for (const ServerKind kind : {Nchan, Previous, Ours}) line += " | " + show(medianOf(records, figure, kind));
  const auto ratio = ratioOf(records, figure, Ours, target.baseline);
  const char* unit = target.baseline == Nchan ? " × Nchan" : " × previous";
  line += " | " + (ratio ? show(ratio) + unit : "–");
  line += " | " + (target.max_ratio ? "≤ " + show(target.max_ratio) + unit : "–");
  if (!ratio || !target.max_ratio) return line + " | – |\n";
  return line + (*ratio <= *target.max_ratio ? " | pass |\n" : " | **miss** |\n");
}

}  // namespace

bool isProductionRow(const std::string& row) { return row.starts_with("production-"); }

std::string productionTargetsTable(const std::vector<Record>& records) {
  std::string body;
  for (const Target& target : kTargets) body += lineOf(target, records);
  if (body.empty()) return {};
  return "| Signed-in users | Nchan | Previous | Current | Ratio | Target | Result |\n"
         "| --- | ---: | ---: | ---: | ---: | --- | --- |\n" +
         body;
}

}  // namespace sse::bench
