#include "client/token.h"

#include <Poco/DigestEngine.h>
#include <Poco/SHA2Engine.h>
#include <array>
#include <ctime>
#include <optional>
#include <sys/random.h>

#include <nlohmann/json.hpp>

#include "base/check.h"
#include "sse/base64.h"
#include "sse/units.h"

namespace sse::client {
namespace {

std::vector<std::string> listOf(const std::map<std::string, std::string>& flags, const char* name) {
  std::vector<std::string> list;
  const auto found = flags.find(name);
  if (found == flags.end()) return list;
  for (std::string_view rest = found->second; !rest.empty();) {
    const auto one = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(one.size() + 1, rest.size()));
    if (!one.empty()) list.emplace_back(one);
  }
  return list;
}

constexpr const char* kTimeFormat = "%Y-%m-%dT%H:%M:%SZ";

/// The time as kTimeFormat has it; nothing for any other text.
std::optional<std::tm> timeIn(const std::string& text) {
  std::tm parts{};
  const char* end = ::strptime(text.c_str(), kTimeFormat, &parts);
  if (text.size() != 20 || end == nullptr || *end != '\0') return std::nullopt;
  return parts;
}

/// When something ends that is good for `text`, as 30d; empty where that is no duration, or none at all.
std::string timeAfter(const std::string& text, std::time_t now) {
  constexpr std::int64_t kLongest = std::int64_t{100} * 366 * 86'400'000;
  const auto milliseconds = parseDuration(text).value_or(0);
  if (milliseconds < 1000 || milliseconds > kLongest) return "";
  const std::time_t end = now + milliseconds / 1000;
  std::tm parts{};
  ::gmtime_r(&end, &parts);
  std::array<char, 32> written{};
  return {written.data(), std::strftime(written.data(), written.size(), kTimeFormat, &parts)};
}

std::string newToken() {
  std::array<unsigned char, 32> secret{};
  SSE_CHECK(::getrandom(secret.data(), secret.size(), 0) == static_cast<ssize_t>(secret.size()));
  return "sse_" + base64::encodeUrl({reinterpret_cast<const char*>(secret.data()), secret.size()});
}

}  // namespace

std::time_t unixTime(const std::string& utc) {
  auto parts = timeIn(utc).value_or(std::tm{});
  return ::timegm(&parts);
}

Result<TokenCommand> parseToken(const std::vector<std::string>& positional,
                                const std::map<std::string, std::string>& flags, std::time_t now) {
  if (positional.size() != 1 || (positional.front() != "new" && positional.front() != "jwt")) {
    return Error{Code::InvalidArgument, "token: expected `token new` or `token jwt`"};
  }
  TokenCommand command;
  command.web = positional.front() == "jwt";
  if (const auto name = flags.find("name"); name != flags.end()) command.name = name->second;
  command.publish = listOf(flags, "publish");
  command.subscribe = listOf(flags, "subscribe");
  command.admin = listOf(flags, "admin");
  command.end = listOf(flags, "end");
  const auto expires = flags.find("expires");
  if (expires == flags.end() || expires->second.empty()) return command;
  command.expires = timeIn(expires->second) ? expires->second : timeAfter(expires->second, now);
  if (!command.expires.empty()) return command;
  return Error{Code::InvalidArgument,
               "--expires: expected a duration such as 30d, or a UTC time such as 2027-01-31T12:00:00Z, got \"" +
                   expires->second + '"'};
}

int runToken(const TokenCommand& command, std::ostream& out) {
  const std::string token = newToken();
  Poco::SHA2Engine engine(Poco::SHA2Engine::SHA_256);
  engine.update(token);
  const std::string hash = Poco::DigestEngine::digestToHex(engine.digest());
  nlohmann::ordered_json row{{"name", command.name.empty() ? "token-" + hash.substr(0, 8) : command.name},
                             {"hash", "sha256:" + hash},
                             {"publish", command.publish},
                             {"subscribe", command.subscribe},
                             {"admin", command.admin}};
  // Older nodes refuse a file with this member.
  if (!command.end.empty()) row["end"] = command.end;
  if (!command.expires.empty()) row["expires"] = command.expires;
  out << "token: " << token << "\nrow:   " << row.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace)
      << std::endl;
  return out ? 0 : 1;
}

}  // namespace sse::client
