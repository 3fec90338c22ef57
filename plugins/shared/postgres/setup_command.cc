#include "shared/postgres/setup_command.h"

namespace sse::postgres {
namespace {

std::string shellArgument(const std::string& text) {
  if (text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-") == std::string::npos) return text;
  std::string argument = "'";
  for (const char each : text) argument += each == '\'' ? std::string("'\\''") : std::string(1, each);
  return argument + "'";
}

}  // namespace

std::string setupCommand(SetupPart part, const std::string& role, const std::string& schema) {
  const std::string log_flag = part == SetupPart::Log ? " --log" : "";
  const auto schema_flag = schema.empty() ? "" : " --schema " + shellArgument(schema);
  return "`sse-cluster sql" + log_flag + " --node-role " + shellArgument(role) + schema_flag + "`";
}

}  // namespace sse::postgres
