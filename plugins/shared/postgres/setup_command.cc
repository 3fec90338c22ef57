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
  const auto schema_flag = schema.empty() ? "" : " --schema " + shellArgument(schema);
  const auto flags = " --node-role " + shellArgument(role) + schema_flag;
  if (part == SetupPart::Log) return "`sse-cluster sql --log" + flags + "`";
  const std::string all_flag = part == SetupPart::All ? " --all" : "";
  return "`sse-cluster sql" + all_flag + flags + " --app-role ROLE` (replace ROLE with the application's role)";
}

}  // namespace sse::postgres
