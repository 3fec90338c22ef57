#include "input/postgres/setup_checks.h"

#include "shared/postgres/setup_command.h"

namespace sse::postgres {
namespace {

/// Has one row, with the `actual` schema of the outbox and the one in which the node has `expected` it.
constexpr const char* kOutboxLocation = R"(WITH schemas AS (
  SELECT (pg_identify_object('pg_class'::regclass, to_regclass('sse_events'), 0)).schema AS actual,
    coalesce(quote_ident(nullif(current_setting('sse.schema'), '')),
      (pg_identify_object('pg_class'::regclass, to_regclass('sse_log'), 0)).schema) AS expected
), outbox AS (
  SELECT *, actual <> expected AND to_regclass(actual || '.sse_log') IS NOT NULL AS is_foreign FROM schemas
)
)";

/// Requires only the privileges without which no row can be published.
constexpr const char* kSetupColumns = R"(SELECT *, current_user AS role, (parse_ident(expected))[1] AS expected_name,
  CASE WHEN NOT (has_table_privilege(events, 'DELETE') AND has_any_column_privilege(refused, 'INSERT')
    AND has_any_column_privilege(events, 'SELECT') AND has_any_column_privilege(events, 'UPDATE')
    AND has_any_column_privilege(lease, 'SELECT') AND has_any_column_privilege(lease, 'UPDATE'))
  THEN format('GRANT SELECT, INSERT, UPDATE, DELETE ON %1$s.sse_events, %1$s.sse_offset, %1$s.sse_refused TO %2$I',
    actual, current_user) END AS missing_grant
FROM outbox, to_regclass('sse_events') events, to_regclass('sse_offset') lease, to_regclass('sse_refused') refused)";

}  // namespace

std::string setupQuery() { return std::string(kOutboxLocation) + kSetupColumns; }

Result<void> checkSetup(const Rows& found) {
  const auto command = setupCommand(SetupPart::Outbox, found.text(0, "role"), found.text(0, "expected_name"));
  if (!found.has(0, "actual")) {
    return invalid(
        "the table sse_events does not exist in a schema that this role uses; name its schema in postgres.url, or "
        "run postgres.sql with its grants, which is the output of " +
        command);
  }
  if (found.isTrue(0, "is_foreign")) {
    return invalid("the schema " + found.text(0, "expected") +
                   " has no outbox that this role may use, and the one in " + found.text(0, "actual") +
                   " belongs to the event log of another cluster; correct the schema in "
                   "postgres.url, or run the output of " +
                   command + ", and let the application call " + found.text(0, "expected") + ".sse_publish");
  }
  if (found.has(0, "missing_grant")) {
    return invalid("permission denied for the outbox; as the owner of its tables, run: " +
                   found.text(0, "missing_grant"));
  }
  return {};
}

std::string hideForeignOutbox() {
  // Without this lock, a later statement that waits for a DROP TABLE would continue with the next table in the path.
  const std::string lock = "SELECT FROM sse_events LIMIT 0;\n";
  return lock + kOutboxLocation + "SELECT set_config('search_path', '', true) FROM outbox WHERE is_foreign;\n";
}

}  // namespace sse::postgres
