#include "command/own_node.h"

#include <algorithm>

#include "kernel/setup.h"

namespace sse::command {
namespace {

/// Converts a bind address into an address to connect to. Empty and wildcard addresses become loopback.
std::string reached(const std::string& bound) {
  if (bound.empty() || bound == "0.0.0.0") return "127.0.0.1";
  if (bound == "::") return "[::1]";
  return bound.find(':') == std::string::npos ? bound : "[" + bound + "]";
}

/// `section` is "http" or "admin".
std::string urlOfPort(const config::Values& values, const std::string& section, std::int64_t number) {
  const bool tls = section == "http" && !values.list("tls.certificate").empty();
  return (tls ? "https://" : "http://") + reached(values.string(section + ".address")) + ":" + std::to_string(number);
}

}  // namespace

Result<std::string> addressOf(const config::Values& values, Port port) {
  const bool admin = port == Port::Health && values.has("admin.port");
  const std::string section = admin ? "admin" : "http";
  const auto number = values.integer(section + ".port");
  if (number == 0) {
    return Error{Code::InvalidArgument,
                 section + ".port: the port is 0, so it is chosen at startup; pass the node's URL instead"};
  }
  return urlOfPort(values, section, number);
}

std::string linesToTry(const config::Values& values, std::uint16_t http_port) {
  const auto url = urlOfPort(values, "http", http_port);
  std::string text = "\nReady. The node is at " + url + "\n\n";
  text += "Subscribe in another terminal:\n\n  curl -N " + url + "/subscribe/news\n\n";
  text += "Then publish an event:\n\n  curl -d hello " + url + "/publish/news\n\n";
  const auto auth = values.list("auth");
  if (std::ranges::find(auth, "open") == auth.end())
    text += "This node requires credentials. Add -H 'Authorization: Bearer TOKEN' to both commands.\n\n";
  const auto console = values.has("admin.port") ? addressOf(values, Port::Health) : Result<std::string>(url);
  if (values.boolean("console.enabled") && console)
    text += "Or do both in the browser console:\n\n  " + *console + "/console\n\n";
  return text + "Press Ctrl-C to stop.\n\n";
}

Result<std::string> ownAddress(const config::CommandLine& line, Port port) {
  config::Registry registry;
  kernel::addCoreTables(registry);
  const auto loaded = config::load(registry, kernel::inputOf(line), config::Unknown::Ignore);
  if (!loaded.errors.empty()) return Error{Code::InvalidArgument, loaded.errors.front()};
  return addressOf(loaded.values, port);
}

}  // namespace sse::command
