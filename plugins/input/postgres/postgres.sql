-- Creates the tables and functions for sse-cluster in the first schema of the search_path. Requires PostgreSQL 13 or
-- newer. Run it again to upgrade: that changes no data, revokes no privileges, and blocks neither nodes nor
-- applications.
--
--   SELECT sse_publish('orders/42', row_to_json(o), 'changed') FROM orders o WHERE id = 42;
DO $install$
DECLARE
  callers_path text = current_setting('search_path');
  home oid = (SELECT oid FROM pg_namespace WHERE nspname = current_schema());
  relations_before oid[] = ARRAY(SELECT oid FROM pg_class WHERE relnamespace = home);
  adds_remove boolean = NOT EXISTS (SELECT FROM pg_proc WHERE pronamespace = home AND proname = 'sse_remove');
  allows_publication CONSTANT boolean = true;  -- if a publication covers the tables, this file only warns
  app_role CONSTANT name = NULL;               -- only `sse-cluster sql --app-role` knows the application's role
  other_owner text;
  inherited record;
  role_name text;
BEGIN
  IF home IS NULL THEN
    RAISE 'postgres.sql: expected a schema in the search_path; name one with SET search_path';
  END IF;
  -- The functions capture this search_path. "$user" would resolve to a different schema for each caller.
  PERFORM set_config('search_path', home::regnamespace || ', pg_temp', true);
  other_owner = (SELECT relowner::regrole::text FROM pg_class
                 WHERE oid = to_regclass('sse_offset') AND NOT has_any_column_privilege(oid, 'INSERT'));
  IF other_owner IS NOT NULL THEN
    RAISE insufficient_privilege USING MESSAGE = 'permission denied for table sse_offset',
      HINT = format('The tables of sse-cluster belong to the role %s. Run this SQL as that role.', other_owner);
  END IF;

  -- Events waiting to be published. The node deletes each row after processing it.
  CREATE TABLE IF NOT EXISTS sse_events (
    id      bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    xid     xid8 NOT NULL DEFAULT pg_current_xact_id(),
    at      timestamptz NOT NULL DEFAULT clock_timestamp(),
    channel text NOT NULL,
    event   text,
    data    text NOT NULL
  );
  -- IF NOT EXISTS would wait for each open transaction that has published, and block new ones.
  IF to_regclass('sse_events_xid') IS NULL THEN
    CREATE INDEX sse_events_xid ON sse_events (xid, id);
  END IF;

  -- Events that the node cannot publish, and why. They stay until you delete them.
  CREATE TABLE IF NOT EXISTS sse_refused (
    number  bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    at      timestamptz NOT NULL,
    channel text NOT NULL,
    event   text,
    data    text NOT NULL,
    reason  text NOT NULL
  );

  -- Records which node reads the events. The table has a single row, which only nodes update.
  CREATE TABLE IF NOT EXISTS sse_offset (
    one     boolean PRIMARY KEY DEFAULT true CHECK (one),
    past    pg_snapshot NOT NULL DEFAULT '1:1:',        -- older nodes record their progress here: they have published
    upto    pg_snapshot NOT NULL DEFAULT '1:1:',        -- all rows visible in past, and the rows visible in upto
    last    bigint NOT NULL DEFAULT 0,                  -- up to this id
    node    text,                                       -- the node that holds the lease
    until   timestamptz,                                -- when the lease expires
    asleep  boolean NOT NULL DEFAULT false,             -- the node wants to be notified
    written xid8 NOT NULL DEFAULT pg_current_xact_id()  -- differs from the row's xmin if a dump was restored
  );

  -- A copy of sse_offset.asleep. Unlike a table, a sequence accumulates no old row versions while a snapshot is open.
  CREATE SEQUENCE IF NOT EXISTS sse_asleep MINVALUE 0 MAXVALUE 1 START 1;

  CREATE OR REPLACE FUNCTION sse_copy_asleep() RETURNS trigger
  LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT AS $$
  BEGIN
    PERFORM pg_catalog.setval('sse_asleep', NEW.asleep::int) FROM sse_asleep WHERE last_value <> NEW.asleep::int;
    RETURN NULL;
  END $$;
  IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'sse_offset'::regclass AND tgname = 'sse_copy_asleep') THEN
    CREATE TRIGGER sse_copy_asleep AFTER UPDATE ON sse_offset FOR EACH ROW EXECUTE FUNCTION sse_copy_asleep();
  END IF;
  -- Forced row-level security would reject the row even if it exists. A node creates it if it is missing.
  INSERT INTO sse_offset SELECT WHERE NOT row_security_active('sse_offset') ON CONFLICT DO NOTHING;

  -- Notifies the node only if it is asleep, because a transaction that notifies holds a server-wide lock while it
  -- commits. Such a transaction also cannot be prepared. Any role may call this: it only makes a node read the table.
  CREATE OR REPLACE FUNCTION sse_wake() RETURNS void
  LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT AS $$
  BEGIN
    IF (SELECT last_value = 1 FROM sse_asleep) AND pg_catalog.current_setting('max_prepared_transactions') = '0' THEN
      -- A full notification queue would fail the application's commit. The node also polls once per second.
      PERFORM pg_catalog.pg_notify('sse_events', '') WHERE pg_catalog.pg_notification_queue_usage() < 0.9;
    END IF;
  END $$;
  GRANT EXECUTE ON FUNCTION sse_wake TO PUBLIC;

  CREATE OR REPLACE FUNCTION sse_publish(channel text, data text, event text DEFAULT NULL) RETURNS void
  LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
  BEGIN
    INSERT INTO sse_events (channel, event, data) VALUES ($1, $3, $2);
    PERFORM sse_wake();
  END $$;

  CREATE OR REPLACE FUNCTION sse_publish(channel text, data json, event text DEFAULT NULL) RETURNS void
  LANGUAGE sql SET search_path FROM CURRENT AS 'SELECT sse_publish($1, $2::text, $3)';

  CREATE OR REPLACE FUNCTION sse_publish(channel text, data jsonb, event text DEFAULT NULL) RETURNS void
  LANGUAGE sql SET search_path FROM CURRENT AS 'SELECT sse_publish($1, $2::text, $3)';

  -- Removes the current value of a channel in a group with "latest". Requires the same privileges as sse_publish.
  CREATE OR REPLACE FUNCTION sse_remove(channel text) RETURNS void
  LANGUAGE sql SET search_path FROM CURRENT AS $$
    SELECT sse_publish($1, '{"channel":' || to_json($1)::text || '}', 'sse-cluster-removed')
  $$;

  IF adds_remove THEN
    -- Default privileges could otherwise deny the new function to roles that already publish.
    GRANT EXECUTE ON FUNCTION sse_remove(text) TO PUBLIC;
    -- Use the owner of the other functions, so that this role can still run this file after an administrator has.
    role_name = (SELECT proowner::regrole::text FROM pg_proc WHERE oid = 'sse_publish(text, text, text)'::regprocedure);
    BEGIN
      EXECUTE 'ALTER FUNCTION sse_remove(text) OWNER TO ' || role_name;
    EXCEPTION WHEN insufficient_privilege THEN
      RAISE NOTICE 'postgres.sql: sse_remove stays yours, as you may not give it to the owner of sse_publish';
    END;
  END IF;

  -- Make new tables and sequences, and the trigger function, private to their owner despite any default privileges.
  FOR inherited IN
    SELECT DISTINCT 'TABLE ' || oid::regclass AS object, grantee FROM pg_class, aclexplode(relacl)
    WHERE relnamespace = home AND oid <> ALL (relations_before) AND starts_with(relname, 'sse_')
      AND grantee <> relowner
    UNION
    SELECT 'FUNCTION sse_copy_asleep', grantee FROM pg_proc, aclexplode(coalesce(proacl, acldefault('f', proowner)))
    WHERE oid = 'sse_copy_asleep'::regproc AND grantee <> proowner
  LOOP
    EXECUTE 'REVOKE ALL ON ' || inherited.object || ' FROM '
      || CASE WHEN inherited.grantee = 0 THEN 'PUBLIC' ELSE inherited.grantee::regrole::text END;
  END LOOP;

  IF 'sse_asleep'::regclass <> ALL (relations_before) THEN
    -- pg_dump reads every sequence, so roles that could make a backup before the upgrade need access to the new one.
    FOR role_name IN
      SELECT CASE WHEN grantee = 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
      FROM pg_class, aclexplode(coalesce(relacl, acldefault('s', relowner)))
      WHERE oid = pg_get_serial_sequence('sse_events', 'id')::regclass AND privilege_type = 'SELECT'
    LOOP
      EXECUTE 'GRANT SELECT ON sse_asleep TO ' || role_name;
    END LOOP;

    -- The helper functions must run as the tables' owner, not as an administrator who performs the upgrade.
    role_name = (SELECT relowner::regrole::text FROM pg_class WHERE oid = 'sse_offset'::regclass);
    BEGIN
      EXECUTE 'ALTER SEQUENCE sse_asleep OWNER TO ' || role_name;
      EXECUTE 'ALTER FUNCTION sse_copy_asleep OWNER TO ' || role_name;
      EXECUTE 'ALTER FUNCTION sse_wake OWNER TO ' || role_name;
    EXCEPTION WHEN insufficient_privilege THEN
      RAISE NOTICE 'postgres.sql: the helpers stay yours, as you may not give them to the owner of the tables';
    END;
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
