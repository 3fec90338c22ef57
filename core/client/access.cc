#include "client/access.h"

#include <algorithm>
#include <array>
#include <cstdlib>

namespace sse::client {
namespace {

constexpr const char* kTokenVariable = "SSE_CLUSTER_TOKEN";

struct Row {
  const char* flag;
  std::string Access::* value;
  bool checks;  ///< of no use where nothing is checked
};
constexpr std::array kOfTls{Row{"ca-file", &Access::ca_file, true}, Row{"server-name", &Access::server_name, true},
                            Row{"certificate", &Access::certificate, false}, Row{"key", &Access::key, false}};

Error wrong(const std::string& flag, const std::string& text) {
  return {Code::InvalidArgument, "--" + flag + ": " + text};
}

}  // namespace

bool isToken(const std::string& text) {
  return std::ranges::all_of(text, [](char c) { return c > 0x20 && c < 0x7f; });
}

Result<Access> parseAccess(const Url& url, const std::map<std::string, std::string>& flags) {
  Access access;
  access.insecure = flags.contains("insecure");
  if (access.insecure && !url.tls) return wrong("insecure", "requires an https URL");
  for (const auto& row : kOfTls) {
    const auto given = flags.find(row.flag);
    if (given == flags.end()) continue;
    if (!url.tls) return wrong(row.flag, "requires an https URL");
    if (given->second.empty()) return wrong(row.flag, "expected a value, got none");
    if (row.checks && access.insecure)
      return wrong(row.flag, "cannot be combined with --insecure, which disables certificate verification");
    access.*row.value = given->second;
  }
  const auto given = flags.find("token");
  const char* variable = std::getenv(kTokenVariable);
  if (given != flags.end()) {
    access.token = given->second;
  } else if (variable != nullptr) {
    access.token = variable;
  }
  if (isToken(access.token)) return access;
  return wrong("token", "must not contain spaces, control characters or non-ASCII characters; check the flag and " +
                            std::string(kTokenVariable));
}

}  // namespace sse::client
