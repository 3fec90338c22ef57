// The cost of validating and stamping a chat message, compared with the same publish on a node without a filter.
#include <filesystem>
#include <fstream>
#include <string>

#include "bench/bearer.h"
#include "bench/row.h"
#include "bench/turns.h"

namespace sse::bench {

namespace {

constexpr size_t kPublishers = 32;

constexpr const char* kRules = R"({"rules": [{"channels": ["*"], "stamp": "user", "schema": {
  "type": "object",
  "properties": {
    "user": {"type": "string"},
    "kind": {"enum": ["text", "reply"]},
    "thread": {"type": "string", "pattern": "^[a-z0-9-]+$"},
    "sent": {"type": "integer", "minimum": 0},
    "text": {"type": "string", "minLength": 1, "maxLength": 500}
  },
  "required": ["kind", "text"],
  "additionalProperties": false
}}]})";
constexpr const char* kMessage =
    R"({"kind":"reply","thread":"release-42","sent":1900000000000,"text":"The build is green, so I will deploy now. "})";

/// A rules file that is removed with this object.
struct RulesFile {
  RulesFile() { std::ofstream(path) << kRules; }
  ~RulesFile() {
    std::error_code ignored;
    std::filesystem::remove_all(folder, ignored);
  }
  RulesFile(const RulesFile&) = delete;
  RulesFile& operator=(const RulesFile&) = delete;

  std::string folder = makeFolder();
  std::string path = folder + "/rules.json";
};

}  // namespace

RowResult runPublishSchema(Server& server, const Sizes& sizes) {
  const RulesFile rules;
  const auto plain = server.guarded();
  const auto filtered = server.twin(
      {"--auth", "jwt", "--jwt.secret", std::string(kJwtSecret), "--filter", "schema", "--schema.file", rules.path});
  const auto requests = PublishRequests::ofObject(kMessage, "Authorization: Bearer " + bearerToken() + "\r\n");
  Poller poller;
  Turns base{*plain, Crowd(poller, *plain, kPublishers, kPublishers, requests)};
  Turns mine{*filtered, Crowd(poller, *filtered, kPublishers, kPublishers, requests)};
  takeTurns(base, mine, sizes.seconds);
  RowResult result;
  result.metrics["cpu_us_per_publish"] = mine.cpuPerPublish();
  result.metrics["base_cpu_us_per_publish"] = base.cpuPerPublish();
  result.metrics["added_cpu_us_per_publish"] = mine.cpuPerPublish() - base.cpuPerPublish();
  result.metrics["rate_ratio"] = mine.rate() / base.rate();
  return result;
}

}  // namespace sse::bench
