#pragma once

/// SQL statements that fail with a remedy if the node must not or cannot use the outbox in its search path. They expect
/// the setting `sse.schema` to be the schema in `postgres.url`, or empty.
namespace sse::postgres {

/// Keeps the result of kRequireOwnOutbox valid until the transaction ends. Otherwise, a later statement that waits for
/// a DROP TABLE would continue with the next table in the search path.
inline constexpr const char* kLockOutbox = "SELECT FROM sse_events LIMIT 0;\n";

/// An outbox belongs to the cluster whose event log is in the same schema. This runs in every transaction, because
/// dropping a table or revoking a privilege changes what the search path finds.
inline constexpr const char* kRequireOwnOutbox = R"(DO $check$
DECLARE
  actual text = (pg_identify_object('pg_class'::regclass, to_regclass('sse_events'), 0)).schema;
  expected text = coalesce(quote_ident(nullif(current_setting('sse.schema'), '')),
                           (pg_identify_object('pg_class'::regclass, to_regclass('sse_log'), 0)).schema);
BEGIN
  IF actual <> expected AND to_regclass(actual || '.sse_log') IS NOT NULL THEN
    RAISE 'the schema % has no outbox that this role may use, and the one in % belongs to the event log of another '
      'cluster; correct the schema in postgres.url, or run the output of `sse-cluster sql --schema % --node-role %`',
      expected, actual, expected, quote_ident(current_user);
  END IF;
END $check$;
)";

/// Requires only the privileges without which no row can be published.
inline constexpr const char* kRequirePrivileges = R"(DO $check$
DECLARE
  actual text = (pg_identify_object('pg_class'::regclass, to_regclass('sse_events'), 0)).schema;
  expected text = quote_ident(nullif(current_setting('sse.schema'), ''));
BEGIN
  IF actual IS NULL THEN
    RAISE 'the table sse_events does not exist in a schema that this role uses; name its schema in postgres.url, or '
      'run postgres.sql with its grants, which `sse-cluster sql% --node-role %` prints',
      coalesce(' --schema ' || expected, ''), quote_ident(current_user);
  END IF;
  IF NOT (has_table_privilege('sse_events', 'DELETE') AND has_any_column_privilege('sse_refused', 'INSERT')
    AND has_any_column_privilege('sse_events', 'SELECT') AND has_any_column_privilege('sse_events', 'UPDATE')
    AND has_any_column_privilege('sse_offset', 'SELECT') AND has_any_column_privilege('sse_offset', 'UPDATE'))
  THEN
    RAISE 'permission denied for the outbox; as the owner of its tables, run: '
      'GRANT SELECT, INSERT, UPDATE, DELETE ON %.sse_events, %.sse_offset, %.sse_refused TO %',
      actual, actual, actual, quote_ident(current_user);
  END IF;
END $check$;
)";

}  // namespace sse::postgres
