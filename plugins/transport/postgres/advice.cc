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

Advice::Advice(Bus& bus)
    : input_started_(bus.subscribe<InputStarted>([this](const InputStarted&) { has_input_ = true; })) {}

std::string Advice::setupStep(const std::string& role, const std::string& schema) const {
  const auto part = has_input_ ? SetupPart::All : SetupPart::Log;
  auto step = "run the output of " + setupCommand(part, role, schema) + " in this database";
  // The input may have been reading the outbox in public so far.
  if (has_input_ && !schema.empty())
    step += " and let the application call " + quoteIdentifier(schema) + ".sse_publish";
  return step;
}

SqlError Advice::addTo(SqlError error, const std::string& role, const std::string& schema) const {
  if (error.state == "42883" || error.state == "42P01" || error.state == "3F000") {
    error.message +=
        "; " + setupStep(role, schema) + ", or add schema=NAME to postgres.url if the log is in another schema";
  } else if (error.state == "42501" && error.message.find("plpgsql") != std::string::npos) {
    error.message += "; as a superuser, run GRANT USAGE ON LANGUAGE plpgsql TO " + quoteIdentifier(role);
  } else if (error.state == "42501") {
    // Only the SQL of 0.4.0 gets as far as violating a policy, and its sse_log_grant creates no policies.
    const bool needs_upgrade = error.message.find("violates row-level security") != std::string::npos;
    const bool may_affect_outbox = has_input_ && error.message.find("row-level security") != std::string::npos;
    error.message += "; as the owner of the tables, ";
    error.message +=
        needs_upgrade || may_affect_outbox ? setupStep(role, schema) : "run " + grantStatement(role, schema);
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
