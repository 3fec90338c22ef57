-- Creates the event log of sse-cluster's postgres transport in the first schema of the search_path. Requires
-- PostgreSQL 13 or newer. Run it again to upgrade: that keeps all events and grants, and does not block nodes.
--
-- If the nodes connect with a different role than the one that ran this file, also run:
--
--   SELECT sse_log_grant('their_role');
DO $install$
DECLARE
  callers_path text = current_setting('search_path');
  home oid = (SELECT oid FROM pg_namespace WHERE nspname = current_schema());
  relations_before oid[];
  allows_publication CONSTANT boolean = true;  -- if a publication covers the tables, this file only warns
  app_role CONSTANT name = NULL;               -- only `sse-cluster sql --app-role` knows the application's role
  other_owner text;
  node_roles oid[];
  item record;
BEGIN
  IF home IS NULL THEN
    RAISE 'postgres-log.sql: expected a schema in the search_path; name one with SET search_path';
  END IF;
  PERFORM set_config('search_path', home::regnamespace || ', pg_temp', true);
  other_owner = (SELECT relowner::regrole::text FROM pg_class
                 WHERE oid = to_regclass('sse_log_meta') AND NOT has_any_column_privilege(oid, 'SELECT'));
  IF other_owner IS NOT NULL THEN
    RAISE insufficient_privilege USING MESSAGE = 'permission denied for table sse_log_meta',
      HINT = format('The tables of sse-cluster belong to the role %s. Run this SQL as that role.', other_owner);
  END IF;
  -- Several deployment jobs may run this file at once.
  PERFORM pg_advisory_xact_lock(hashtext('postgres-log.sql'), home::int);
  relations_before = ARRAY(SELECT oid FROM pg_class WHERE relnamespace = home);

  ---------------------------------------------------------------------------------------------------------------------
  -- Tables
  --
  -- Each has a primary key, which a publication FOR ALL TABLES requires. Vacuum must not truncate them, because its
  -- exclusive lock would stall replicas. Indexes by channel use "number + 0", so that the planner cannot choose to scan
  -- the primary key for a rare channel. CREATE INDEX IF NOT EXISTS would block appends even if the index exists.

  CREATE TABLE IF NOT EXISTS sse_log_meta (
    one     boolean PRIMARY KEY DEFAULT true CHECK (one),
    format  int NOT NULL DEFAULT 1,
    epoch   text NOT NULL DEFAULT left(gen_random_uuid()::text, 8),
    created timestamptz NOT NULL DEFAULT now()
  ) WITH (vacuum_truncate = off);

  -- One row per event. Numbers are consecutive, except before a hole. The newest row is never deleted.
  CREATE TABLE IF NOT EXISTS sse_log (
    number        bigint PRIMARY KEY,
    total         bigint NOT NULL,       -- estimated bytes of this row and all earlier ones
    at            timestamptz NOT NULL,
    kind          int NOT NULL,          -- 0 channel, 1 client, 2 broadcast, 3 deletion, 4 close client, 5 hole,
                                         -- 6 several channels, 7 restricted
    channel       bytea,                 -- empty for broadcasts and holes; NULL if the event has been erased
    more_channels bytea[],
    client        bytea,
    publisher_id  bytea,
    key           bytea,                 -- the first 16 bytes of idempotency, if duplicates must be detected
    idempotency   bytea,                 -- a key and a content hash; if longer than 24 bytes, a run's metadata
    body          bytea                  -- for a hole, "survivor:" and the number of the row before it
  ) WITH (vacuum_truncate = off, autovacuum_vacuum_scale_factor = 0.05, toast.autovacuum_vacuum_scale_factor = 0.05);
  IF to_regclass('sse_log_by_channel') IS NULL THEN
    CREATE INDEX sse_log_by_channel ON sse_log (channel, (number + 0));
  END IF;
  IF to_regclass('sse_log_by_key') IS NULL THEN
    CREATE INDEX sse_log_by_key ON sse_log (key) WHERE key IS NOT NULL;
  END IF;

  -- Indexes sse_log.more_channels.
  CREATE TABLE IF NOT EXISTS sse_log_channels (number bigint, channel bytea, PRIMARY KEY (number, channel))
  WITH (vacuum_truncate = off);
  IF to_regclass('sse_log_channels_by_channel') IS NULL THEN
    CREATE INDEX sse_log_channels_by_channel ON sse_log_channels (channel, (number + 0));
  END IF;

  IF to_regclass('sse_log_index') IS NULL THEN
    CREATE VIEW sse_log_index AS
    SELECT channel, number + 0 AS number FROM sse_log UNION ALL SELECT channel, number + 0 FROM sse_log_channels;
  END IF;

  -- Deletions whose earlier events are hidden, but so far erased only up to the number "erased".
  CREATE TABLE IF NOT EXISTS sse_log_deletions (
    number  bigint PRIMARY KEY,
    at      timestamptz NOT NULL,
    channel bytea NOT NULL,
    erased  bigint NOT NULL DEFAULT 0
  ) WITH (vacuum_truncate = off);
  IF to_regclass('sse_log_deletions_by_channel') IS NULL THEN
    CREATE INDEX sse_log_deletions_by_channel ON sse_log_deletions (channel, (number + 0));
  END IF;

  -- The newest evicted event. Its number is the key, so that a lookup skips the old row versions that a long
  -- transaction preserves.
  CREATE TABLE IF NOT EXISTS sse_log_evictions (number bigint PRIMARY KEY, total bigint NOT NULL)
  WITH (vacuum_truncate = off);

  -- The saved current values. The row with the empty name holds their state and version.
  CREATE TABLE IF NOT EXISTS sse_log_values (channel bytea PRIMARY KEY, bytes bytea NOT NULL, version uuid)
  WITH (vacuum_truncate = off);

  -- Recent presence updates and lookups between nodes.
  CREATE UNLOGGED TABLE IF NOT EXISTS sse_log_notices (
    number bigint PRIMARY KEY,
    at     timestamptz NOT NULL,
    kind   int NOT NULL,
    body   bytea NOT NULL
  ) WITH (vacuum_truncate = off);

  -- A valid row shows that no commit has been lost since it was written. PostgreSQL empties unlogged tables after a
  -- crash, a promotion or the restore of a base backup. In a restored dump, "written" differs from the row's xmin.
  CREATE UNLOGGED TABLE IF NOT EXISTS sse_log_marker (
    generation   text PRIMARY KEY DEFAULT gen_random_uuid(),
    written      xid NOT NULL DEFAULT pg_current_xact_id()::xid,
    database_oid oid NOT NULL
  ) WITH (vacuum_truncate = off);

  -- A row of a read's result: an event, or one of these kinds: -1 presence update, -2 lookup, -3 events are lost up
  -- to this number, -4 the result is complete up to this number, -5 more rows can be read at once.
  IF to_regclass('sse_log_row') IS NULL THEN
    CREATE TYPE sse_log_row AS (
      number bigint, kind int, channels bytea, client bytea, publisher_id bytea, idempotency bytea, body bytea
    );
  END IF;

  IF EXISTS (SELECT FROM sse_log_meta WHERE format > 1) THEN
    RAISE 'postgres-log.sql: expected an event log of format 1, found a newer one; use the file of the newer version';
  END IF;

  ---------------------------------------------------------------------------------------------------------------------
  -- Helpers, which run with their caller's settings

  -- Returns NULL if the marker is invalid.
  CREATE OR REPLACE FUNCTION sse_log_generation() RETURNS text LANGUAGE plpgsql STABLE AS $$
  BEGIN
    RETURN (SELECT m.generation FROM sse_log_marker m
            WHERE m.written = m.xmin
              AND m.database_oid = (SELECT oid FROM pg_database WHERE datname = current_database()));
  END $$;

  -- Takes a lock until the transaction ends: 0 for appends, 1 for maintenance, 2 for saved values.
  CREATE OR REPLACE FUNCTION sse_log_lock(purpose int) RETURNS void LANGUAGE plpgsql AS $$
  BEGIN
    -- The keepalives release the lock if the network fails between a statement and the message that commits it.
    PERFORM set_config('tcp_keepalives_idle', '5', true), set_config('tcp_keepalives_interval', '1', true),
            pg_advisory_xact_lock('sse_log'::regclass::int, purpose);
    IF current_setting('synchronous_commit') = 'off' THEN
      PERFORM set_config('synchronous_commit', 'local', true);
    END IF;
  END $$;

  -- Returns the newest evicted number. This includes old rows that an operator has deleted.
  CREATE OR REPLACE FUNCTION sse_log_evicted() RETURNS bigint LANGUAGE plpgsql STABLE AS $$
  DECLARE
    recorded bigint = coalesce((SELECT number FROM sse_log_evictions ORDER BY number DESC LIMIT 1), 0);
  BEGIN
    RETURN coalesce(
      (SELECT CASE WHEN kind <> 5 THEN number - 1 END FROM sse_log WHERE number > recorded ORDER BY number LIMIT 1),
      recorded);
  END $$;

  -- Returns the number up to which a pending deletion hides the events of a channel, or 0.
  CREATE OR REPLACE FUNCTION sse_log_hidden(name bytea) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
  BEGIN
    RETURN coalesce(
      (SELECT number - 1 FROM sse_log_deletions WHERE channel = name ORDER BY number + 0 DESC LIMIT 1), 0);
  END $$;

  CREATE OR REPLACE FUNCTION sse_log_note(kind int, number bigint) RETURNS sse_log_row LANGUAGE sql IMMUTABLE AS $$
    SELECT number, kind, NULL::bytea, NULL::bytea, NULL::bytea, NULL::bytea, NULL::bytea
  $$;

  ---------------------------------------------------------------------------------------------------------------------
  -- Sessions

  -- Returns the newest number. Fails unless the log is still the one that the node has entered, and contains the number
  -- that the node has reached. Every call checks this, because a pooler can switch servers on an open connection.
  CREATE OR REPLACE FUNCTION sse_log_check(token text, reached bigint) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
  DECLARE
    newest bigint = (SELECT number FROM sse_log ORDER BY number DESC LIMIT 1);
  BEGIN
    IF newest >= reached AND token = (SELECT concat_ws(' ', format, epoch, sse_log_generation()) FROM sse_log_meta) THEN
      RETURN newest;
    END IF;
    RAISE 'the event log has changed, as after a failover, a restore or an upgrade' USING ERRCODE = 'SSE01';
  END $$;

  CREATE OR REPLACE FUNCTION sse_log_tables() RETURNS SETOF regclass LANGUAGE sql STABLE AS $$
    SELECT unnest(ARRAY['sse_log', 'sse_log_meta', 'sse_log_channels', 'sse_log_deletions', 'sse_log_evictions',
                        'sse_log_values', 'sse_log_notices', 'sse_log_marker'])::regclass
  $$;

  CREATE OR REPLACE FUNCTION sse_log_require_usable(node_format bigint) RETURNS void LANGUAGE plpgsql AS $$
  DECLARE
    missing text;
    log_format int;
  BEGIN
    IF current_setting('transaction_read_only')::boolean THEN
      RAISE 'the database is read-only' USING ERRCODE = 'read_only_sql_transaction';
    END IF;
    SELECT p || ' on ' || t INTO missing FROM sse_log_tables() t, unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) p
    WHERE NOT has_table_privilege(t, p);
    IF FOUND THEN
      RAISE 'permission denied: the role % lacks %', current_user, missing USING ERRCODE = 'insufficient_privilege';
    END IF;
    SELECT t INTO missing FROM sse_log_tables() t, unnest('{r,a,w,d}'::"char"[]) command
    WHERE row_security_active(t) AND NOT EXISTS (
      SELECT FROM pg_policy, unnest(polroles) grantee
      WHERE polrelid = t AND polpermissive AND polcmd IN ('*', command)
        AND (grantee = 0 OR pg_has_role(grantee, 'USAGE')));
    IF FOUND THEN
      RAISE 'permission denied: row-level security is enabled on %, and the role % lacks a policy', missing,
        current_user USING ERRCODE = 'insufficient_privilege';
    END IF;
    -- A restore adds a table's primary key after its rows. Writing earlier could make the restore fail.
    SELECT t INTO missing FROM sse_log_tables() t
    WHERE NOT EXISTS (SELECT FROM pg_index WHERE indrelid = t AND indisprimary);
    IF FOUND THEN
      RAISE 'the table % has no primary key; if a restore is in progress, wait for it to finish', missing;
    END IF;
    log_format = coalesce((SELECT format FROM sse_log_meta), 1);
    IF log_format > node_format THEN
      RAISE 'the event log has the newer format %, but this version supports format %; upgrade this node',
        log_format, node_format USING ERRCODE = 'SSE02';
    END IF;
  END $$;

  -- Starts a node's session, and first stores a hole if events may have been lost. The node has read known_epoch up to
  -- "reached", and may set sse_log.reached_ms_ago to say when. It passes the token to all other calls.
  CREATE OR REPLACE FUNCTION sse_log_enter(
    node_format bigint, known_epoch text, reached bigint, former_epochs text,
    OUT token text, OUT log_epoch text, OUT newest_notice bigint
  ) LANGUAGE plpgsql AS $$
  DECLARE
    meta sse_log_meta;
    newest record;
    is_new boolean;
    is_suspect boolean;
    reached_at timestamptz =
      now() - nullif(current_setting('sse_log.reached_ms_ago', true), '')::bigint * interval '1 millisecond';
  BEGIN
    PERFORM sse_log_require_usable(node_format);
    PERFORM sse_log_lock(0);
    INSERT INTO sse_log_meta DEFAULT VALUES ON CONFLICT DO NOTHING;
    is_new = FOUND;
    IF is_new THEN
      INSERT INTO sse_log (number, total, at, kind) SELECT 0, 0, now(), 0 WHERE NOT EXISTS (SELECT FROM sse_log);
    END IF;
    -- A node cannot return to an epoch that it has left.
    UPDATE sse_log_meta SET epoch = DEFAULT WHERE epoch = ANY (string_to_array(former_epochs, ' '));
    SELECT * INTO meta FROM sse_log_meta;
    IF meta.epoch <> known_epoch THEN reached = 0; END IF;

    SELECT number, total INTO newest FROM sse_log ORDER BY number DESC LIMIT 1;
    is_suspect = NOT is_new AND (NOT FOUND OR newest.number < reached OR sse_log_generation() IS NULL);
    -- The node has read an event from a partitioned primary after this server took over, so no hole reports it yet.
    IF NOT is_suspect AND reached > sse_log_evicted() AND NOT EXISTS (SELECT FROM sse_log WHERE number = reached) THEN
      is_suspect = reached_at > (SELECT max(at) FROM sse_log WHERE channel = '' AND number + 0 > reached AND kind = 5);
    END IF;
    IF is_suspect THEN
      -- The log assigns far fewer than a million numbers per second, so its age in microseconds exceeds every lost
      -- number. The extra hour allows for a clock that is behind the one that created the log.
      INSERT INTO sse_log (number, total, at, kind, channel, body) VALUES (
        greatest((extract(epoch FROM clock_timestamp() - meta.created) + 3600) * 1000000,
                 greatest(newest.number, reached, sse_log_evicted()) + 1000000),
        coalesce(newest.total, (SELECT max(total) FROM sse_log_evictions), 0), clock_timestamp(), 5, '',
        convert_to('survivor:' || newest.number, 'UTF8'));
    END IF;
    IF is_new OR is_suspect THEN
      DELETE FROM sse_log_marker;
      INSERT INTO sse_log_marker (database_oid) SELECT oid FROM pg_database WHERE datname = current_database();
    END IF;

    token = concat_ws(' ', meta.format, meta.epoch, sse_log_generation());
    log_epoch = meta.epoch;
    newest_notice = coalesce((SELECT max(number) FROM sse_log_notices), 0);
  END $$;

  -- Returns the number after which a starting node reads: at most 200,000 events and 256 MiB before the end. This is
  -- not part of sse_log_enter, because appends would have to wait for it.
  CREATE OR REPLACE FUNCTION sse_log_start(token text) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
  DECLARE
    newest bigint = sse_log_check(token, 0);
    evicted bigint = sse_log_evicted();
    min_total bigint = (SELECT total - 256 * 1024 * 1024 FROM sse_log WHERE number = newest);
  BEGIN
    RETURN coalesce((
      SELECT number
      FROM (SELECT number, total, row_number() OVER (ORDER BY number DESC) FROM sse_log WHERE number > evicted) l
      WHERE row_number > 200000 OR total < min_total LIMIT 1), evicted);
  END $$;

  ---------------------------------------------------------------------------------------------------------------------
  -- Writing

  -- Stores notices and events. For each event, returns its number, the negated number of the original if it is a
  -- duplicate, or 0 if its key was used for different content. Keys are compared only with those of earlier calls.
  CREATE OR REPLACE FUNCTION sse_log_append(
    token text, reached bigint, notice_kinds bigint[], notices bytea[], kinds bigint[], channels bytea[],
    channel_lists bytea[], clients bytea[], publisher_ids bytea[], keys bytea[], idempotencies bytea[], bodies bytea[]
  ) RETURNS SETOF bigint LANGUAGE plpgsql AS $$
  DECLARE
    input_prefix CONSTANT bytea = decode('fe696e70', 'hex');
    newest bigint;
    newest_notice bigint;
    stored_at timestamptz;
  BEGIN
    PERFORM sse_log_lock(0);
    newest = sse_log_check(token, reached);
    stored_at = clock_timestamp();
    -- A full notification queue would fail the commit. Reading its usage also frees what all listeners have received.
    IF pg_notification_queue_usage() < 0.9 THEN NOTIFY sse_log; END IF;
    IF cardinality(notices) > 0 THEN
      newest_notice = coalesce((SELECT number FROM sse_log_notices ORDER BY number DESC LIMIT 1), 0);
      DELETE FROM sse_log_notices
      WHERE number > newest_notice - 1000 AND number <= newest_notice - 1000 + cardinality(notices);
      INSERT INTO sse_log_notices SELECT newest_notice + i, stored_at, kind, body
      FROM unnest(notice_kinds, notices) WITH ORDINALITY n(kind, body, i);
    END IF;
    IF cardinality(kinds) = 0 THEN RETURN; END IF;

    RETURN QUERY WITH offered AS MATERIALIZED (
      SELECT e.*,
        CASE WHEN e.list <> '' THEN ARRAY(
          SELECT decode(name, 'escape') FROM unnest(string_to_array(encode(e.list, 'escape'), chr(10))) name
          WHERE name <> '') END AS more,
        -- A deleted event still has duplicates, so that a retry does not bring it back. A deleted run may start over.
        CASE WHEN e.key <> '' THEN (
          SELECT CASE WHEN l.idempotency = e.idempotency THEN -l.number ELSE 0 END FROM sse_log l
          WHERE l.key = e.key
            AND (l.at > stored_at - interval '2 minutes' OR substr(l.key, 1, 4) = input_prefix)
            AND (length(l.idempotency) <= 24 OR l.number > sse_log_hidden(l.channel))
          LIMIT 1) END AS known
      FROM unnest(kinds, channels, channel_lists, clients, publisher_ids, keys, idempotencies, bodies)
        WITH ORDINALITY e(kind, channel, list, client, publisher_id, key, idempotency, body, i)
    ), numbered AS (
      SELECT *, newest + count(*) FILTER (WHERE known IS NULL) OVER earlier AS number,
        sum(140 + 2 * length(channel) + 120 * coalesce(cardinality(more), 0) + 4 * length(list) + length(client)
            + length(publisher_id) + 4 * length(key) + length(idempotency) + length(body))
          FILTER (WHERE known IS NULL) OVER earlier AS bytes
      FROM offered WINDOW earlier AS (ORDER BY i ROWS UNBOUNDED PRECEDING)
    ), stored AS (
      INSERT INTO sse_log
      SELECT number, (SELECT l.total FROM sse_log l WHERE l.number = newest) + bytes, stored_at, kind, channel, more,
             client, publisher_id, nullif(key, ''), idempotency, body
      FROM numbered WHERE known IS NULL
    )
    SELECT coalesce(known, number) FROM numbered ORDER BY i;

    -- A duplicate's original may not have reached the synchronous replica, and a commit waits for the replica only if
    -- its transaction has written WAL. A row lock writes WAL without leaving a dead row.
    IF NOT EXISTS (SELECT FROM sse_log WHERE number = newest + 1) THEN
      PERFORM FROM sse_log_meta FOR KEY SHARE;
    END IF;
    IF kinds && '{6,7}' THEN
      INSERT INTO sse_log_channels SELECT number, unnest(more_channels) FROM sse_log WHERE number > newest
      ON CONFLICT DO NOTHING;
    END IF;
    IF 3 = ANY (kinds) THEN
      INSERT INTO sse_log_deletions SELECT number, at, channel FROM sse_log WHERE number > newest AND kind = 3;
    END IF;
  END $$;

  ---------------------------------------------------------------------------------------------------------------------
  -- Reading. These functions are STABLE, so all statements of a call see the same snapshot.

  -- Returns the next notices, and about 1 MiB of the next events. It hides nothing, as nodes apply deletions in order.
  CREATE OR REPLACE FUNCTION sse_log_feed(token text, after bigint, after_notice bigint)
  RETURNS SETOF sse_log_row LANGUAGE plpgsql STABLE AS $$
  DECLARE
    newest bigint = sse_log_check(token, after);
    upto bigint = newest;
    notices int;
    first record;
  BEGIN
    RETURN QUERY SELECT number, kind, NULL::bytea, NULL::bytea, NULL::bytea, NULL::bytea, body
    FROM sse_log_notices WHERE number > after_notice ORDER BY number LIMIT 100;
    GET DIAGNOSTICS notices = ROW_COUNT;
    IF newest > after THEN
      SELECT number, total, channel INTO first FROM sse_log WHERE number > after ORDER BY number LIMIT 1;
      IF first.number > after + 1 OR first.channel IS NULL THEN
        RETURN NEXT sse_log_note(-3, sse_log_evicted());
      END IF;
      IF newest > first.number THEN
        SELECT max(number) INTO upto
        FROM (SELECT number, total FROM sse_log WHERE number >= first.number ORDER BY number LIMIT 2000) l
        WHERE total <= first.total + 1024 * 1024;
      END IF;
      RETURN QUERY SELECT number, kind,
        CASE WHEN more_channels IS NULL THEN channel
             ELSE (SELECT string_agg(name || E'\n', '') FROM unnest(channel || more_channels) name) END,
        client, publisher_id, idempotency, body
      FROM sse_log WHERE number BETWEEN first.number AND upto AND length(channel) >= 0 ORDER BY number;
    END IF;
    RETURN NEXT sse_log_note(-4, upto);
    IF upto < newest OR notices = 100 THEN RETURN NEXT sse_log_note(-5, newest); END IF;
  END $$;

  -- Returns the first numbers in a range that belong to the given channels. An empty array means all channels.
  CREATE OR REPLACE FUNCTION sse_log_find(names bytea[], after bigint, until bigint, max_count int)
  RETURNS bigint[] LANGUAGE plpgsql STABLE AS $$
  DECLARE
    name bytea;
    start bigint;
    numbers bigint[] = ARRAY[]::bigint[];
  BEGIN
    IF cardinality(names) = 0 THEN
      RETURN ARRAY(SELECT number FROM sse_log WHERE number > after AND number <= until ORDER BY number LIMIT max_count);
    END IF;
    FOREACH name IN ARRAY names LOOP
      start = greatest(after, sse_log_hidden(name));
      numbers = numbers || ARRAY(
        SELECT DISTINCT number FROM sse_log_index WHERE channel = name AND number > start AND number <= until
        ORDER BY number LIMIT max_count);
      -- Once there are enough numbers, narrow the range for the remaining channels.
      CONTINUE WHEN cardinality(numbers) < 2 * max_count;
      numbers = ARRAY(SELECT DISTINCT unnest(numbers) ORDER BY 1 LIMIT max_count);
      until = coalesce(numbers[max_count], until);
    END LOOP;
    RETURN ARRAY(SELECT DISTINCT unnest(numbers) ORDER BY 1 LIMIT max_count);
  END $$;

  -- Returns the given events without their deleted channels, and omits those that have no channel left.
  CREATE OR REPLACE FUNCTION sse_log_visible(numbers bigint[]) RETURNS SETOF sse_log_row LANGUAGE sql STABLE AS $$
    SELECT l.number, kind, remaining.names, client, publisher_id, idempotency, body
    FROM sse_log l, LATERAL (
      SELECT string_agg(name || E'\n', '') AS names FROM unnest(l.channel || l.more_channels) name
      WHERE (SELECT true FROM sse_log_deletions d WHERE d.channel = name AND d.number + 0 > l.number LIMIT 1) IS NULL
    ) remaining
    WHERE l.number = ANY (numbers) AND remaining.names IS NOT NULL
  $$;

  -- Returns a page of history: at most 500 events, and about 1 MiB.
  CREATE OR REPLACE FUNCTION sse_log_page(token text, names bytea[], after bigint, until bigint)
  RETURNS SETOF sse_log_row LANGUAGE plpgsql STABLE AS $$
  DECLARE
    newest bigint = sse_log_check(token, 0);
    lost bigint = sse_log_evicted();
    survivor bigint;
    numbers bigint[];
    event sse_log_row;
    bytes bigint = 0;
  BEGIN
    -- If the range ends among the numbers that a hole has skipped, the node has seen events that the log has lost. The
    -- reader gets the surviving events first, and the loss with its next page.
    IF until > lost AND until < newest THEN
      survivor = (SELECT number FROM sse_log WHERE number > lost AND number <= until ORDER BY number DESC LIMIT 1);
      IF survivor > after OR survivor = until THEN until = survivor; ELSE lost = until; END IF;
    END IF;
    numbers = sse_log_find(names, greatest(after, lost), until, 500);
    until = coalesce(numbers[500], until);
    IF numbers <> '{}' THEN
      FOR event IN SELECT * FROM sse_log_visible(numbers) ORDER BY number LOOP
        RETURN NEXT event;
        bytes = bytes + length(event.channels) + coalesce(length(event.idempotency) + length(event.body), 0);
        IF bytes >= 1024 * 1024 THEN
          until = event.number;
          EXIT;
        END IF;
      END LOOP;
    END IF;
    RETURN NEXT sse_log_note(-3, lost);
    RETURN NEXT sse_log_note(-4, until);
  END $$;

  -- Searches backward for the number before the last "wanted" events that all subscribers of the channels receive.
  -- Returns 0 if there are fewer. If "missing" is above 0, the caller continues the search from "upto".
  CREATE OR REPLACE FUNCTION sse_log_last(
    token text, names bytea[], until bigint, wanted bigint, OUT upto bigint, OUT missing bigint
  ) LANGUAGE plpgsql STABLE AS $$
  DECLARE
    step int = least(wanted + 200, 1000);
    lost bigint = sse_log_evicted();
    numbers bigint[];
    counted bigint[];
  BEGIN
    PERFORM sse_log_check(token, 0);
    IF cardinality(names) = 0 THEN
      numbers = ARRAY(SELECT number FROM sse_log WHERE number > lost AND number <= until ORDER BY 1 DESC LIMIT step);
    ELSE
      numbers = ARRAY(
        SELECT DISTINCT number FROM unnest(names) name, LATERAL (
          SELECT DISTINCT number FROM sse_log_index
          WHERE channel = name AND number > greatest(lost, sse_log_hidden(name)) AND number <= until
          ORDER BY 1 DESC LIMIT step) of_channel
        ORDER BY 1 DESC LIMIT step);
    END IF;
    counted = ARRAY(SELECT number FROM sse_log_visible(numbers) WHERE kind IN (0, 2, 6) AND length(body) > 0
                    ORDER BY 1 DESC LIMIT wanted);
    upto = coalesce(counted[wanted], numbers[step], 1) - 1;
    missing = CASE WHEN upto = 0 THEN 0 ELSE wanted - cardinality(counted) END;
  END $$;

  ---------------------------------------------------------------------------------------------------------------------
  -- Saved current values

  -- The version includes the token, so that nothing that was read before a failover can be saved after it.
  CREATE OR REPLACE FUNCTION sse_log_value_state(token text, OUT state bytea, OUT state_version text)
  LANGUAGE plpgsql STABLE AS $$
  BEGIN
    PERFORM sse_log_check(token, 0);
    SELECT bytes, version INTO state, state_version FROM sse_log_values WHERE channel = '';
    state_version = concat_ws(' ', token, state_version);
  END $$;

  -- Returns the next values in the order of their channels: at most 1,000, and about 1 MiB.
  CREATE OR REPLACE FUNCTION sse_log_value_page(token text, after bytea)
  RETURNS TABLE (name bytea, value bytea) LANGUAGE plpgsql STABLE AS $$
  DECLARE
    size bigint = 0;
  BEGIN
    PERFORM sse_log_check(token, 0);
    FOR name, value IN SELECT channel, bytes FROM sse_log_values WHERE channel > after ORDER BY channel LIMIT 1000 LOOP
      RETURN NEXT;
      size = size + length(name) + length(value);
      EXIT WHEN size >= 1024 * 1024;
    END LOOP;
  END $$;

  -- Saves values and their state, and returns the new version. An empty value deletes its row. Returns NULL and changes
  -- nothing if another node has saved since expected_version was read.
  CREATE OR REPLACE FUNCTION sse_log_save_values(
    token text, expected_version text, new_state bytea, names bytea[], contents bytea[]
  ) RETURNS text LANGUAGE plpgsql AS $$
  BEGIN
    PERFORM sse_log_lock(2);
    IF expected_version <> (sse_log_value_state(token)).state_version THEN RETURN NULL; END IF;
    WITH latest AS (
      SELECT DISTINCT ON (name) name, content FROM unnest(names, contents) WITH ORDINALITY v(name, content, i)
      ORDER BY name, i DESC
    ), removed AS (
      DELETE FROM sse_log_values WHERE channel = ANY (ARRAY(SELECT name FROM latest WHERE content = ''))
    )
    INSERT INTO sse_log_values
    SELECT name, content, NULL FROM latest WHERE content <> '' UNION ALL SELECT '', new_state, gen_random_uuid()
    ON CONFLICT (channel) DO UPDATE SET bytes = excluded.bytes, version = excluded.version;
    RETURN (sse_log_value_state(token)).state_version;
  END $$;

  ---------------------------------------------------------------------------------------------------------------------
  -- Maintenance, which runs in short steps and never holds the append lock

  -- Evicts up to 5,000 events or 32 MiB. Returns true if more may be due.
  CREATE OR REPLACE FUNCTION sse_log_evict(newest bigint, min_time timestamptz, min_total bigint)
  RETURNS boolean LANGUAGE plpgsql AS $$
  DECLARE
    previous sse_log_evictions = coalesce(
      (SELECT e FROM sse_log_evictions e ORDER BY number DESC LIMIT 1), (0, 0)::sse_log_evictions);
    upto sse_log_evictions = previous;
    event record;
    has_more boolean = false;
  BEGIN
    FOR event IN
      SELECT number, total, at FROM sse_log WHERE number > previous.number AND number <= newest ORDER BY number
    LOOP
      EXIT WHEN event.at >= min_time AND event.total > min_total;
      upto = (event.number, event.total);
      has_more = upto.number - previous.number >= 5000 OR upto.total - previous.total >= 32 * 1024 * 1024;
      EXIT WHEN has_more;
    END LOOP;
    IF upto.number = previous.number THEN RETURN false; END IF;

    DELETE FROM sse_log WHERE number BETWEEN previous.number AND least(upto.number, newest - 1);
    DELETE FROM sse_log_channels WHERE number BETWEEN previous.number AND upto.number;
    IF upto.number = newest THEN
      UPDATE sse_log SET channel = NULL, more_channels = NULL, client = NULL, publisher_id = NULL, key = NULL,
                         idempotency = NULL, body = NULL
      WHERE number = newest;
    END IF;
    DELETE FROM sse_log_evictions WHERE number = previous.number;
    INSERT INTO sse_log_evictions VALUES (upto.number, upto.total);
    RETURN has_more;
  END $$;

  -- Removes a channel from the given events, and erases those that have no other channel. Idempotency keys remain.
  CREATE OR REPLACE FUNCTION sse_log_erase_events(name bytea, numbers bigint[]) RETURNS void LANGUAGE plpgsql AS $$
  BEGIN
    UPDATE sse_log SET channel = NULL, more_channels = NULL, client = NULL, publisher_id = NULL, body = NULL,
                       key = CASE WHEN length(idempotency) <= 24 THEN key END,
                       idempotency = CASE WHEN length(idempotency) <= 24 THEN idempotency END
    WHERE number = ANY (numbers) AND name = ALL (channel || more_channels);
    UPDATE sse_log SET channel = (array_remove(channel || more_channels, name))[1],
                       more_channels = (array_remove(channel || more_channels, name))[2:]
    WHERE number = ANY (numbers) AND more_channels IS NOT NULL;
    DELETE FROM sse_log_channels
    WHERE channel = name AND number + 0 BETWEEN numbers[1] AND numbers[cardinality(numbers)];
  END $$;

  -- Erases some events of deleted channels. Returns true if more may be due.
  CREATE OR REPLACE FUNCTION sse_log_erase() RETURNS boolean LANGUAGE plpgsql AS $$
  DECLARE
    deadline timestamptz = clock_timestamp() + interval '20 milliseconds';
    deletion sse_log_deletions;
    numbers bigint[];
  BEGIN
    FOR deletion IN SELECT * FROM sse_log_deletions ORDER BY number LOOP
      -- The delay lets all nodes deliver the channel's last events to their open streams.
      EXIT WHEN deletion.at > now() - interval '5 seconds';
      numbers = ARRAY(SELECT number FROM sse_log_index
                      WHERE channel = deletion.channel AND number > deletion.erased AND number < deletion.number
                      ORDER BY number LIMIT 500);
      PERFORM sse_log_erase_events(deletion.channel, numbers);
      IF cardinality(numbers) = 500 THEN
        UPDATE sse_log_deletions SET erased = numbers[500] WHERE number = deletion.number;
        RETURN true;
      END IF;
      DELETE FROM sse_log_deletions WHERE number = deletion.number;
      IF clock_timestamp() > deadline THEN RETURN true; END IF;
    END LOOP;
    RETURN false;
  END $$;

  -- Does one step of maintenance unless another node is doing one, and returns the log's metrics. A max_age_ms of 0
  -- suspends eviction by age. If nothing is due, it writes nothing.
  CREATE OR REPLACE FUNCTION sse_log_maintain(
    token text, max_age_ms bigint, max_bytes bigint,
    OUT has_more boolean, OUT bytes bigint, OUT oldest_age_seconds bigint, OUT pending_deletions bigint
  ) LANGUAGE plpgsql AS $$
  DECLARE
    has_lock boolean = pg_try_advisory_xact_lock('sse_log'::regclass::int, 1);
    newest bigint = sse_log_check(token, 0);
    newest_total bigint = (SELECT total FROM sse_log WHERE number = newest);
    newest_notice bigint = (SELECT number FROM sse_log_notices ORDER BY number DESC LIMIT 1);
    min_time timestamptz = to_timestamp(greatest(extract(epoch FROM now()) - nullif(max_age_ms, 0) / 1000.0, 0));
    evicted sse_log_evictions;
  BEGIN
    has_more = false;
    IF has_lock THEN
      has_more = sse_log_evict(newest, min_time, newest_total - max_bytes);
      BEGIN
        IF sse_log_erase() THEN has_more = true; END IF;
      EXCEPTION WHEN disk_full THEN
        NULL;  -- Erasing needs space, so it must not roll back the eviction that frees some.
      END;
      -- Appends have deleted the earlier notices. The lower bound skips those that a long transaction preserves.
      DELETE FROM sse_log_notices
      WHERE number > newest_notice - 1000 AND number < newest_notice AND at < now() - interval '1 minute';
    END IF;
    SELECT * INTO evicted FROM sse_log_evictions ORDER BY number DESC LIMIT 1;
    bytes = greatest(newest_total - coalesce(evicted.total, 0), 0);
    oldest_age_seconds = greatest(0, (
      SELECT extract(epoch FROM now() - at) FROM sse_log WHERE number > coalesce(evicted.number, 0)
      ORDER BY number LIMIT 1));
    pending_deletions = (SELECT count(*) FROM sse_log_deletions);
  END $$;

  ---------------------------------------------------------------------------------------------------------------------
  -- Administration

  -- Grants a role everything that a node needs, which includes reading and changing all events.
  CREATE OR REPLACE FUNCTION sse_log_grant(role_name name) RETURNS void LANGUAGE plpgsql AS $$
  DECLARE
    home regnamespace = (SELECT relnamespace FROM pg_class WHERE oid = 'sse_log'::regclass);
    wanted record;
  BEGIN
    IF NOT has_schema_privilege(role_name, home, 'USAGE') THEN
      EXECUTE format('GRANT USAGE ON SCHEMA %s TO %I', home, role_name);
    END IF;
    EXECUTE format('GRANT SELECT, INSERT, UPDATE, DELETE ON %s TO %I',
                   (SELECT string_agg(t::text, ', ') FROM sse_log_tables() t), role_name);
    EXECUTE format('GRANT SELECT ON sse_log_index TO %I', role_name);
    EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO %I',
                   (SELECT string_agg(oid::regprocedure::text, ', ') FROM pg_proc
                    WHERE pronamespace = home AND starts_with(proname, 'sse_log_')), role_name);
    -- The owner needs a policy too, because sse_log_index reads as the owner, and row-level security can be forced.
    FOR wanted IN
      SELECT DISTINCT t, grantee, ('sse_node_' || grantee)::name AS policy
      FROM sse_log_tables() t JOIN pg_class c ON c.oid = t, unnest(ARRAY[role_name, pg_get_userbyid(relowner)]) grantee
      WHERE relrowsecurity
    LOOP
      CONTINUE WHEN EXISTS (SELECT FROM pg_policy WHERE polrelid = wanted.t AND polname = wanted.policy);
      EXECUTE format('CREATE POLICY %I ON %s TO %I USING (true)', wanted.policy, wanted.t, wanted.grantee);
    END LOOP;
  END $$;

  -- Deletes all events and saved values, and starts a new epoch. Clients receive a gap.
  CREATE OR REPLACE FUNCTION sse_log_reset() RETURNS void LANGUAGE plpgsql AS $$
  DECLARE
    name regclass;
  BEGIN
    PERFORM sse_log_require_usable(1);
    PERFORM sse_log_lock(0), sse_log_lock(1), sse_log_lock(2);
    FOR name IN SELECT sse_log_tables() LOOP
      EXECUTE format('DELETE FROM %s', name);
    END LOOP;
    PERFORM sse_log_enter(1, '', 0, '');
  END $$;

  ---------------------------------------------------------------------------------------------------------------------
  -- Settings and privileges

  -- These are the functions that nodes and operators call. Their plans are cached, and must use the indexes even if the
  -- tables were empty when they were planned.
  FOR item IN
    SELECT 'sse_log_' || unnest(ARRAY[
      'require_usable', 'enter', 'start', 'check', 'append', 'feed', 'page', 'last', 'value_state', 'value_page',
      'save_values', 'maintain', 'grant', 'reset']) AS name
  LOOP
    EXECUTE 'ALTER FUNCTION ' || item.name || ' SET search_path FROM CURRENT SET lock_timeout = 5000 SET jit = off'
      || ' SET plan_cache_mode = force_generic_plan SET max_parallel_workers_per_gather = 0'
      || ' SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off';
  END LOOP;

  -- ANALYZE would copy samples of the events into pg_statistic, where deleting a channel does not erase them.
  FOR item IN
    SELECT t, attname FROM sse_log_tables() t JOIN pg_attribute ON attrelid = t
    WHERE attrelid <> ALL (relations_before) AND atttypid IN ('bytea'::regtype, 'bytea[]'::regtype)
  LOOP
    EXECUTE format('ALTER TABLE %s ALTER %I SET STATISTICS 0', item.t, item.attname);
  END LOOP;

  -- Make new tables private to their owner despite any default privileges. Functions use their caller's privileges.
  FOR item IN
    SELECT DISTINCT oid::regclass AS name, grantee FROM pg_class, aclexplode(relacl)
    WHERE relnamespace = home AND oid <> ALL (relations_before) AND starts_with(relname, 'sse_log')
      AND grantee <> relowner
  LOOP
    EXECUTE 'REVOKE ALL ON ' || item.name || ' FROM '
      || CASE WHEN item.grantee = 0 THEN 'PUBLIC' ELSE item.grantee::regrole::text END;
  END LOOP;

  -- Only roles that may append can call the functions. Some may have got that privilege without sse_log_grant.
  node_roles = ARRAY(
    SELECT grantee FROM pg_class, aclexplode(coalesce(relacl, acldefault('r', relowner)))
    WHERE oid = 'sse_log'::regclass AND privilege_type = 'INSERT'
    UNION SELECT roleid FROM pg_auth_members WHERE roleid = to_regrole('pg_write_all_data'));
  FOR item IN
    SELECT p.oid::regprocedure AS name, grantee = ANY (node_roles) AS is_node,
           CASE WHEN grantee = 0 THEN 'PUBLIC' ELSE grantee::regrole::text END AS role
    FROM pg_proc p, LATERAL (
      SELECT grantee FROM aclexplode(coalesce(proacl, acldefault('f', proowner))) UNION SELECT unnest(node_roles)) roles
    -- An application's own function, such as a trigger, may have the same prefix.
    WHERE pronamespace = home AND grantee <> proowner AND substring(proname FROM '^sse_log_(.*)') IN (
      'generation', 'lock', 'evicted', 'hidden', 'note', 'check', 'tables', 'require_usable', 'enter', 'start',
      'append', 'feed', 'find', 'visible', 'page', 'last', 'value_state', 'value_page', 'save_values', 'evict',
      'erase_events', 'erase', 'maintain', 'grant', 'reset')
  LOOP
    EXECUTE format(CASE WHEN item.is_node THEN 'GRANT EXECUTE ON FUNCTION %s TO %s'
                        ELSE 'REVOKE ALL ON FUNCTION %s FROM %s CASCADE' END, item.name, item.role);
  END LOOP;

  -- Initialize a new log. If only some tables were missing, their rows are lost, and this stores a hole.
  IF EXISTS (SELECT FROM sse_log_tables() t WHERE t::oid <> ALL (relations_before)) THEN
    DELETE FROM sse_log_marker;
    PERFORM sse_log_enter(1, '', 0, '');
  END IF;

  <<checks>>
  -- Reports what the tables break elsewhere in the database. postgres.sql and postgres-log.sql each have a copy of this
  -- block, so that either file can be run alone.
  DECLARE
    our_names CONSTANT text = '^sse_(events|refused|offset|asleep|(events_id|refused_number)_seq|'
      'log(_(meta|channels|deletions|evictions|values|notices|marker))?)$';
    ours oid[] = ARRAY(SELECT oid FROM pg_class WHERE relnamespace = home AND relname ~ our_names);
    theirs oid[] = ARRAY(
      SELECT oid FROM pg_class c
      WHERE relkind IN ('r', 'p') AND relname !~ our_names
        AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$)'
        AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = c.tableoid AND objid = c.oid AND deptype = 'e'));
    finding record;
    problem text;
    remedy text;
  BEGIN
    SELECT string_agg(DISTINCT quote_ident(pubname), ', ') AS publications,
           bool_or(c.oid <> ALL (relations_before)) AS has_new_table,
           string_agg(DISTINCT format('%I.%I', schemaname, tablename), ', ') AS tables
    INTO finding FROM pg_publication_tables JOIN pg_class c ON relname = tablename
    WHERE schemaname = current_schema() AND c.oid = ANY (ours);
    IF finding.publications IS NOT NULL THEN
      problem = format('the publication %s covers the tables of sse-cluster, so it replicates every event, and a '
                       'subscriber that lacks these tables stops replicating altogether', finding.publications);
      remedy = 'run this SQL on each subscriber that lacks the tables, and empty them there: TRUNCATE '
        || finding.tables;
      IF finding.has_new_table AND NOT allows_publication THEN
        RAISE '%', problem USING
          DETAIL = 'Nothing was changed. Once the subscribers are prepared, add --allow-publication.',
          HINT = 'Use another database, or drop the publication and recreate it FOR TABLE with your own tables, in '
            'one transaction. Otherwise, ' || remedy;
      END IF;
      RAISE WARNING '%', problem USING
        DETAIL = 'The setup has already written rows, so existing subscribers need the tables even if you change the '
          'publication now. To stop replicating events, also drop the publication and recreate it FOR TABLE with '
          'your own tables, in one transaction.',
        HINT = 'To keep replication working, ' || remedy;
    END IF;

    -- A role may be making backups if it can read all other tables, or if default privileges let it read new ones.
    FOR finding IN
      SELECT quote_ident(rolname) AS name, has_schema_privilege(r.oid, home, 'USAGE') AS has_usage,
        EXISTS (SELECT FROM unnest(ours) t WHERE NOT has_table_privilege(r.oid, t, 'SELECT')) AS lacks_grant,
        NOT (rolsuper OR rolbypassrls) AND EXISTS (
          SELECT FROM pg_class c WHERE c.oid = ANY (ours) AND relrowsecurity
            AND (relforcerowsecurity OR NOT pg_has_role(r.oid, relowner, 'USAGE'))) AS has_row_security
      FROM pg_roles r
      WHERE rolcanlogin AND rolname IS DISTINCT FROM app_role
        AND ((theirs <> '{}'
              AND NOT EXISTS (SELECT FROM unnest(theirs) t WHERE NOT has_table_privilege(r.oid, t, 'SELECT')))
          OR pg_has_role(r.oid, to_regrole('pg_read_all_data')::oid, 'USAGE')
          OR EXISTS (SELECT FROM pg_default_acl, aclexplode(defaclacl)
                     WHERE defaclobjtype = 'r' AND privilege_type = 'SELECT'
                       AND (grantee = 0 OR pg_has_role(r.oid, grantee, 'USAGE'))))
      ORDER BY rolname
    LOOP
      IF finding.has_row_security THEN
        RAISE WARNING 'pg_dump fails for the role %, because the tables of sse-cluster have row-level security',
          finding.name USING HINT = 'If this role makes backups, disable row-level security on these tables, or let a '
            'superuser exempt the role from the policies of all tables: ALTER ROLE ' || finding.name || ' BYPASSRLS';
      END IF;
      CONTINUE WHEN NOT finding.lacks_grant;
      SELECT format('GRANT SELECT ON %s TO %s',
                    string_agg(format('%I.%I', current_schema(), relname), ', ' ORDER BY relname), finding.name)
      INTO remedy FROM pg_class WHERE oid = ANY (ours);
      IF NOT finding.has_usage THEN
        remedy = format('GRANT USAGE ON SCHEMA %I TO %s; %s', current_schema(), finding.name, remedy);
      END IF;
      RAISE WARNING 'pg_dump fails for the role %, which cannot read the tables of sse-cluster', finding.name
        USING HINT = 'If this role makes backups, let it read all events: ' || remedy;
    END LOOP;
  END checks;

  PERFORM set_config('search_path', callers_path, true);
END $install$;
