#include "input/postgres/statements.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "input/postgres/setup_checks.h"
#include "shared/postgres/outbox_fence.h"
#include "shared/postgres/parameters.h"

namespace sse::postgres {
namespace {

/// Sequential scans and JIT are off because the table consists mostly of dead rows, so its statistics mislead the
/// planner. Asynchronous commit is safe: if a server crash undoes a deletion, the rows are merely read again.
constexpr std::string_view kBegin = R"(SET TRANSACTION ISOLATION LEVEL {isolation};
SET LOCAL enable_seqscan = off; SET LOCAL jit = off; SET LOCAL synchronous_commit = off;
SET LOCAL statement_timeout = '30s';
)";
constexpr std::string_view kCommitted = "READ COMMITTED";
constexpr std::string_view kOneSnapshot = "REPEATABLE READ";

constexpr std::string_view kGreet = R"(LISTEN sse_events;
SELECT pg_backend_pid() AS process, current_setting('max_prepared_transactions') <> '0' AS prepares,
  {server} AS server, 'sse_events'::regclass)";

/// A role is reported if anyone can assume it, or if default privileges granted it more than an application needs. A
/// role that can also read the sequence makes backups, and needs SELECT for that.
constexpr std::string_view kInspect = R"(WITH tables AS (
  SELECT * FROM pg_class WHERE oid IN ('sse_events'::regclass, 'sse_offset'::regclass, 'sse_refused'::regclass)
), open AS (
  SELECT DISTINCT CASE WHEN grantee = 0 THEN 'PUBLIC' ELSE grantee::regrole::text END AS role
  FROM tables, aclexplode(relacl) rights
  WHERE grantee <> relowner AND (
    grantee = 0 OR grantee::regrole::text IN ('anon', 'authenticated')
    OR (NOT pg_has_role(grantee, 'USAGE')
      AND (relname::text, privilege_type) NOT IN (('sse_events', 'INSERT'), ('sse_offset', 'SELECT'))
      AND (privilege_type = 'SELECT' AND has_table_privilege(grantee, to_regclass('sse_asleep'), 'SELECT')) IS NOT TRUE
      AND EXISTS (SELECT FROM pg_default_acl, aclexplode(defaclacl) given WHERE given.grantee = rights.grantee
        AND defaclobjtype = 'r' AND defaclrole = relowner AND defaclnamespace IN (0, relnamespace))))
), hidden AS (
  SELECT * FROM tables WHERE row_security_active(oid) AND (
    SELECT bool_and(polpermissive) AND bool_or(pg_get_expr(coalesce(polqual, polwithcheck), polrelid) = 'true')
    FROM pg_policy
    WHERE polrelid = tables.oid AND polcmd::text IN ('*', CASE relname WHEN 'sse_refused' THEN 'a' ELSE 'r' END)
      AND EXISTS (SELECT FROM unnest(polroles) role WHERE role = 0 OR pg_has_role(role, 'USAGE'))) IS NOT TRUE
)
SELECT to_regclass('sse_asleep') IS NULL AS old, roles,
  'REVOKE ALL ON ' || (SELECT string_agg(relnamespace::regnamespace || '.' || relname, ', ' ORDER BY relname)
    FROM tables) || ' FROM ' || roles AS revoke,
  EXISTS (SELECT FROM hidden) AS hides_rows,
  current_user AS node_role, quote_ident(current_setting('sse.schema')) AS quoted_url_schema,
  (SELECT nspname FROM tables JOIN pg_namespace n ON n.oid = relnamespace WHERE relname = 'sse_events') AS schema,
  (SELECT current_setting('sse.schema') FROM tables JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relname = 'sse_events' AND current_setting('sse.schema') NOT IN ('', nspname)) AS skipped_schema,
  node, until, last < 0 AND abs(last + extract(epoch FROM clock_timestamp())) < 15 AS split
FROM (SELECT string_agg(role, ', ' ORDER BY role) AS roles FROM open) named LEFT JOIN sse_offset ON true)";

/// Records that this node is not connected to the lease holder. It stores the negated Unix time in `sse_offset.last`,
/// which avoids a new column. `last` is otherwise unused while `upto` is the empty snapshot '1:1:'. A row from a
/// restored dump is left alone: kTake detects a restore by `xmin` differing from `written`, and this update would make
/// them equal.
constexpr std::string_view kReportSplit = R"(UPDATE sse_offset
SET last = -extract(epoch FROM clock_timestamp())::bigint, written = pg_current_xact_id()
WHERE upto::text = '1:1:' AND xmin = written::xid)";

constexpr std::string_view kYields = " yields";
constexpr std::string_view kLogPrefix = "log=";

/// Acquires the lease. Rows from a restored dump have another server's transaction IDs, which may even be in the
/// future, so `unread` replaces those IDs. Version 0.1.0 preview 3 stores its cursor in `sse_offset` and leaves
/// published rows in the table; `swept` deletes those rows.
constexpr std::string_view kTake = R"(WITH old AS (
  SELECT past, upto, last,
    xmin <> written::xid OR pg_snapshot_xmax(upto) > pg_snapshot_xmax(pg_current_snapshot()) AS restored
  FROM sse_offset
  WHERE node IS NULL OR {own} OR ({expired} AND until < clock_timestamp())
    OR ({yielded} AND node LIKE '% yields')
  FOR UPDATE
), unread AS (
  UPDATE sse_events SET xid = pg_current_xact_id() WHERE (SELECT restored FROM old)
), swept AS (
  DELETE FROM sse_events USING old WHERE NOT restored AND xid < pg_snapshot_xmax(upto)
    AND (pg_visible_in_snapshot(xid, past) OR (id <= last AND pg_visible_in_snapshot(xid, upto)))
), taken AS (
  UPDATE sse_offset SET {renewed}, node = {node}, asleep = false, past = '1:1:', upto = '1:1:', last = 0
  FROM old RETURNING restored
)
SELECT EXISTS (SELECT FROM taken) AS taken, (SELECT restored FROM taken) AS restored,
  NOT EXISTS (SELECT FROM sse_offset) AS emptied)";

constexpr std::string_view kRenewed = "until = clock_timestamp() + '10s', written = pg_current_xact_id()";
/// The time is capped because PostgreSQL's latest timestamps overflow a bigint in microseconds.
constexpr std::string_view kWrittenAt =
    "(CASE WHEN isfinite(at) THEN least(extract(epoch FROM at), 9e12) * 1000000 ELSE 0 END)::bigint";

/// Selects the rows committed since the snapshot `past`. No upper bound is needed, because a statement sees exactly the
/// rows that are visible in pg_current_snapshot(). Both branches use the index on xid.
constexpr std::string_view kFirstPage = R"(SELECT id, place FROM (
  SELECT id, ctid AS place FROM sse_events WHERE xid >= pg_snapshot_xmax({past})
  UNION ALL
  SELECT id, ctid FROM sse_events WHERE xid = ANY (ARRAY(SELECT pg_snapshot_xip({past})))
  OFFSET 0) since)";
/// Uses the index on id. Otherwise, each page of a large window would sort the whole window.
constexpr std::string_view kNextPage = R"(SELECT id, ctid AS place FROM sse_events
  WHERE id > {last} AND pg_visible_in_snapshot(xid, {upto}) AND NOT pg_visible_in_snapshot(xid, {past}))";

/// A page contains at most 4 MiB of data plus one row.
constexpr std::string_view kPage = R"(SELECT * FROM (
  SELECT e.*, count(*) OVER () AS found, sum(size) OVER (ORDER BY e.id) - size AS before
  FROM ({wanted} ORDER BY id LIMIT {rows}) wanted,
    LATERAL (SELECT *, octet_length(data) AS size FROM sse_events WHERE ctid = place OFFSET 0) e
) sized WHERE before < 4 << 20)";

/// One character without a UTF-8 equivalent would fail the whole page, so the server first tests each row's conversion.
constexpr std::string_view kTryRows = R"(DO $try$
DECLARE
  tried record;
  failed bigint[] = ARRAY[0];
BEGIN
  FOR tried IN {page} AND size <= 64 << 20 LOOP
    BEGIN
      PERFORM convert_to(concat(tried.channel, tried.event, tried.data), 'UTF8');
    EXCEPTION WHEN untranslatable_character OR character_not_in_repertoire THEN
      failed = failed || tried.id;
    END;
  END LOOP;
  PERFORM set_config('sse.failed', failed::text, true);
END $try$;
)";
constexpr std::string_view kHasFailed = "id = ANY (current_setting('sse.failed')::bigint[])";

constexpr std::string_view kRead = R"(WITH page AS (
  SELECT *, CASE WHEN size > 64 << 20 THEN 'data: expected at most 64 MiB'
    WHEN {failed} THEN 'expected characters that UTF-8 has, too; this row has another one' END AS flaw
  FROM ({page}) cut
)
SELECT {upto} AS upto, {server} AS server, pg_snapshot_xmax({was}) > pg_snapshot_xmax(pg_current_snapshot()) AS ahead,
  id, id || '/' || extract(epoch FROM at) AS key, {written_at} AS at_us, found, flaw,
  greatest(0, extract(epoch FROM clock_timestamp()) - {written_at} / 1000000)::bigint AS age,
  CASE WHEN flaw IS NULL THEN left(channel, 4096) END AS channel,
  CASE WHEN flaw IS NULL THEN left(event, 4096) END AS event,
  CASE WHEN flaw IS NULL THEN data END AS data
FROM (SELECT) one LEFT JOIN page ON true ORDER BY id)";

constexpr std::string_view kNamed = "id = ANY ('{ids}'::bigint[]) AND {written_at} <= {newest} AND {server} = {then}";

constexpr std::string_view kSave = R"(WITH saved AS (
  UPDATE sse_offset SET {renewed}, asleep = {asleep}, node = {holder}
  WHERE {renews} AND {own} RETURNING 1
), deleted AS (
  DELETE FROM sse_events WHERE {named} RETURNING *
), refused AS (
  INSERT INTO sse_refused (at, channel, event, data, reason)
  SELECT at, channel, event, data, reason
  FROM deleted JOIN unnest(ARRAY[{refused}]::bigint[], ARRAY[{reasons}]::text[]) refusals (id, reason) USING (id)
  ORDER BY id
)
SELECT EXISTS (SELECT FROM saved) AS held, {server} AS server,
  CASE WHEN (SELECT count(*) FROM deleted) < {count}
    THEN (SELECT count(*) FROM deleted) < (SELECT count(*) FROM sse_events WHERE {named}) END AS stuck)";

using Values = std::initializer_list<std::pair<std::string_view, std::string_view>>;

/// Replaces the {name} placeholders in `text`. Substituted values are not scanned for placeholders.
std::string filled(std::string_view text, Values values) {
  std::string out;
  for (auto open = text.find('{'); open != std::string_view::npos; open = text.find('{')) {
    const auto close = text.find('}', open);
    out += text.substr(0, open);
    for (const auto& [name, value] : values) out += name == text.substr(open + 1, close - open - 1) ? value : "";
    text.remove_prefix(close + 1);
  }
  return out.append(text);
}

/// Returns an SQL string literal that is valid in any database encoding. Bytes other than printable ASCII become "?".
std::string literal(std::string_view text) {
  std::string out = "E'";
  for (const char each : text) {
    if (each == '\'' || each == '\\') out += each;
    out += each >= ' ' && each <= '~' ? each : '?';
  }
  return out + "'";
}

std::string snapshot(const std::string& text) { return literal(text) + "::pg_snapshot"; }
std::string_view truth(bool value) { return value ? "true" : "false"; }

void addToList(std::string& list, std::string_view item) {
  if (!list.empty()) list += ',';
  list += item;
}

std::string searchPathFor(std::string_view schema) {
  if (schema.empty()) return "SET LOCAL sse.schema = '';\n";
  return filled("SET LOCAL sse.schema = {name}; SET LOCAL search_path = {name}, public;\n",
                {{"name", quoteIdentifier(schema)}});
}

/// Removes the last word from `words`, and returns it.
std::string_view popWord(std::string_view& words) {
  const auto space = words.rfind(' ');
  if (space == std::string_view::npos) return std::exchange(words, {});
  const auto word = words.substr(space + 1);
  words = words.substr(0, space);
  return word;
}

}  // namespace

Holder Holder::parse(std::string_view node) {
  if (node.ends_with(kYields)) node.remove_suffix(kYields.size());
  Holder holder;
  auto word = popWord(node);
  if (word.starts_with(kLogPrefix)) {
    holder.log = word.substr(kLogPrefix.size());
    word = popWord(node);
  }
  holder.process = word;
  holder.name = node;
  return holder;
}

void Settled::add(const Settled& other) {
  addToList(ids, other.ids);
  count += other.count;
  newest_us = std::max(newest_us, other.newest_us);
  refused.insert(other.refused.begin(), other.refused.end());
}

Statements::Statements(std::string_view node, std::string_view schema)
    : node_(node), is_own_("starts_with(node, " + literal(node) + ")"), search_path_(searchPathFor(schema)) {}

std::string Statements::transaction(std::string_view isolation, const std::string& statements) const {
  return filled(kBegin, {{"isolation", isolation}}) + search_path_ + hideForeignOutbox() + statements;
}

std::string Statements::describeSetup() const { return search_path_ + setupQuery(); }

std::string Statements::greet() const { return search_path_ + filled(kGreet, {{"server", kServerIdentity}}); }

std::string Statements::inspect() const { return transaction(kCommitted, std::string(kInspect)); }

std::string Statements::reportSplit() const { return transaction(kCommitted, std::string(kReportSplit)); }

std::string Statements::takeLease(bool expired, bool yielded) const {
  return transaction(kCommitted, filled(kTake, {{"node", literal(node_)},
                                                {"own", is_own_},
                                                {"expired", truth(expired)},
                                                {"yielded", truth(yielded)},
                                                {"renewed", kRenewed}}));
}

std::string Statements::repairOffset() const {
  return transaction(kCommitted, "INSERT INTO sse_offset DEFAULT VALUES ON CONFLICT DO NOTHING");
}

std::string Statements::readPage(const Cursor& cursor, bool converts) const {
  const auto upto = cursor.between() ? "pg_current_snapshot()" : snapshot(cursor.upto);
  const auto wanted = filled(cursor.between() ? kFirstPage : kNextPage,
                             {{"past", snapshot(cursor.past)}, {"upto", upto}, {"last", cursor.last}});
  const auto page = filled(kPage, {{"wanted", wanted}, {"rows", std::to_string(kPageRows)}});
  const auto read = filled(kRead, {{"page", page},
                                   {"failed", converts ? kHasFailed : truth(false)},
                                   {"upto", upto},
                                   {"was", snapshot(cursor.upto)},
                                   {"server", kServerIdentity},
                                   {"written_at", kWrittenAt}});
  if (!converts) return transaction(kCommitted, read);
  return transaction(kOneSnapshot, filled(kTryRows, {{"page", page}}) + read);
}

std::string Statements::save(const Settled& rows, const Lease* lease) const {
  std::string refused;
  std::string reasons;
  for (const auto& [id, reason] : rows.refused) {
    addToList(refused, id);
    addToList(reasons, literal(reason));
  }
  const auto named = filled(kNamed, {{"ids", "{" + rows.ids + "}"},
                                     {"written_at", kWrittenAt},
                                     {"newest", std::to_string(rows.newest_us)},
                                     {"server", kServerIdentity},
                                     {"then", rows.server}});
  const auto written = lease != nullptr ? *lease : Lease();
  auto name = node_;
  if (!written.log.empty()) name += " " + std::string(kLogPrefix) + written.log;
  if (written.hold == Lease::Hold::Yielding) name += kYields;
  const auto holder = written.hold == Lease::Hold::GivenUp ? "NULL" : literal(name);
  return transaction(kCommitted, filled(kSave, {{"renews", truth(lease != nullptr)},
                                                {"renewed", kRenewed},
                                                {"asleep", truth(written.asleep)},
                                                {"holder", holder},
                                                {"own", is_own_},
                                                {"named", named},
                                                {"server", kServerIdentity},
                                                {"count", std::to_string(rows.count)},
                                                {"refused", refused},
                                                {"reasons", reasons}}));
}

}  // namespace sse::postgres
