#include "transport/postgres/advice.h"

#include "shared/postgres/setup_command.h"

namespace sse::postgres::transport {
namespace {

std::string sqlString(const std::string& text) {
  std::string result = "'";
  for (const char each : text) result.append(each == '\'' ? 2 : 1, each);
  return result + "'";
}

std::string grantStatement(const std::string& role, const std::string& schema) {
  const auto qualifier = schema.empty() ? "" : quoteIdentifier(schema) + ".";
  return "SELECT " + qualifier + "sse_log_grant(" + sqlString(role) + ")";
}

}  // namespace

SqlError withAdvice(SqlError error, const std::string& role, const std::string& schema) {
  if (error.state == "42883" || error.state == "42P01" || error.state == "3F000") {
    error.message += "; run the output of " + setupCommand(SetupPart::Log, role, schema) +
                     " in this database, or add schema=NAME to postgres.url if the log is in another schema";
  } else if (error.state == "42501" && error.message.find("plpgsql") != std::string::npos) {
    error.message += "; as a superuser, run GRANT USAGE ON LANGUAGE plpgsql TO " + quoteIdentifier(role);
  } else if (error.state == "42501") {
    // Only the SQL of 0.4.0 gets as far as violating a policy, and its sse_log_grant creates no policies.
    const bool needs_upgrade = error.message.find("violates row-level security") != std::string::npos;
    error.message += "; as the owner of the tables, run ";
    error.message +=
        needs_upgrade ? "the output of " + setupCommand(SetupPart::Log, role, schema) : grantStatement(role, schema);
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
