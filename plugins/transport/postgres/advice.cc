#include "transport/postgres/advice.h"

#include <string_view>

namespace sse::postgres::transport {
namespace {

std::string inSingleQuotes(const std::string& text, std::string_view escaped_quote) {
  std::string result = "'";
  for (const char each : text) result += each == '\'' ? escaped_quote : std::string_view(&each, 1);
  return result + "'";
}

std::string shellArgument(const std::string& text) {
  const bool is_plain = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-") == std::string::npos;
  return is_plain ? text : inSingleQuotes(text, "'\\''");
}

std::string setupCommand(const std::string& role, const std::string& schema) {
  const auto schema_flag = schema.empty() ? "" : " --schema " + shellArgument(schema);
  return "`sse-cluster sql --log --node-role " + shellArgument(role) + schema_flag + "`";
}

std::string grantStatement(const std::string& role, const std::string& schema) {
  const auto qualifier = schema.empty() ? "" : quoteIdentifier(schema) + ".";
  return "SELECT " + qualifier + "sse_log_grant(" + inSingleQuotes(role, "''") + ")";
}

}  // namespace

SqlError withAdvice(SqlError error, const std::string& role, const std::string& schema) {
  if (error.state == "42883" || error.state == "42P01" || error.state == "3F000") {
    error.message += "; run the output of " + setupCommand(role, schema) +
                     " in this database, or add schema=NAME to postgres.url if the log is in another schema";
  } else if (error.state == "42501") {
    // Only the SQL of 0.4.0 gets as far as violating a policy, and its sse_log_grant creates no policies.
    const bool needs_upgrade = error.message.find("violates row-level security") != std::string::npos;
    error.message += "; as the owner of the tables, run ";
    error.message += needs_upgrade ? "the output of " + setupCommand(role, schema) : grantStatement(role, schema);
  } else if (error.state == "55P03") {
    error.message += "; look for a blocking session in pg_locks, or for a missing synchronous replica";
  } else if (error.state == "25006" || error.state == "0A000") {
    // A replica reports 0A000 for the unlogged table that every call reads.
    error.message += Connection::kUsePrimary;
  } else if (error.state == "53100") {
    error.message += "; free disk space on the database server, or lower postgres.max_bytes";
  }
  return error;
}

}  // namespace sse::postgres::transport
