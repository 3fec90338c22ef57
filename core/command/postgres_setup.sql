-- Sets up PostgreSQL for sse-cluster. This is one statement, so it applies completely or not at all, also inside a
-- migration. It can be repeated. Run it with: psql -v ON_ERROR_STOP=1 -f FILE URL
DO $setup$
DECLARE
  schema_name name = coalesce({{schema}}, current_schema());
  node_role name = {{node-role}};
  app_role name = {{app-role}};
  has_log boolean = {{has-log}};
  has_outbox boolean = {{has-outbox}};
  allows_publication boolean = {{allow-publication}};
  original_path text = current_setting('search_path');
  original_lock_timeout text = current_setting('lock_timeout');
  original_min_messages text = current_setting('client_min_messages');
  home oid;
  relations_before oid[];
  each_role name;
  wanted record;
BEGIN
  IF schema_name IS NULL THEN
    RAISE 'expected a schema in the search_path that the role % may use; name one with --schema', current_user;
  END IF;
  -- Several deployment jobs may run the setup at once.
  PERFORM pg_advisory_xact_lock(hashtext('sse-cluster sql'), hashtext(schema_name));
  -- IF NOT EXISTS would require the privilege to create schemas even if this one exists.
  IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = schema_name) THEN
    IF NOT has_database_privilege(current_database(), 'CREATE') THEN
      RAISE insufficient_privilege USING
        MESSAGE = format('permission denied: the role %I cannot create the schema %I', current_user, schema_name),
        HINT = format('As the owner of the database, run: GRANT CREATE ON DATABASE %I TO %I',
                      current_database(), current_user);
    END IF;
    EXECUTE format('CREATE SCHEMA %I', schema_name);
  END IF;
  home = (SELECT oid FROM pg_namespace WHERE nspname = schema_name);
  IF NOT (has_schema_privilege(home, 'USAGE') AND has_schema_privilege(home, 'CREATE')) THEN
    RAISE insufficient_privilege USING
      MESSAGE = format('permission denied: the role %I cannot create tables in %I', current_user, schema_name),
      HINT = format('As the owner of the schema, run: GRANT USAGE, CREATE ON SCHEMA %I TO %I',
                    schema_name, current_user);
  END IF;
  relations_before = ARRAY(SELECT oid FROM pg_class WHERE relnamespace = home);
  PERFORM set_config('search_path', quote_ident(schema_name) || ', pg_temp', true);
  -- Notices about tables that already exist would bury the warnings.
  PERFORM set_config('client_min_messages', 'warning', true);

  FOREACH each_role IN ARRAY array_remove(ARRAY[node_role, app_role], NULL) LOOP
    IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = each_role) THEN
      RAISE undefined_object USING MESSAGE = format('the role %I does not exist', each_role),
        HINT = 'Create it first with CREATE ROLE. Names are case-sensitive.';
    END IF;
    CONTINUE WHEN has_schema_privilege(each_role, home, 'USAGE');
    -- Without the grant option, GRANT would only warn.
    IF NOT has_schema_privilege(home, 'USAGE WITH GRANT OPTION') THEN
      RAISE insufficient_privilege USING
        MESSAGE = format('permission denied: the role %I cannot use the schema %I', each_role, schema_name),
        HINT = format('As the owner of the schema, run: GRANT USAGE ON SCHEMA %I TO %I', schema_name, each_role);
    END IF;
    EXECUTE format('GRANT USAGE ON SCHEMA %I TO %I', schema_name, each_role);
  END LOOP;

{{parts}}
  -- Grants. While CREATE POLICY waits for its lock, it blocks the application's calls of sse_publish.
  PERFORM set_config('lock_timeout', '5s', true);
  IF has_log AND node_role IS NOT NULL THEN
    PERFORM sse_log_grant(node_role);
  END IF;
  IF has_outbox AND node_role IS NOT NULL THEN
    EXECUTE format('GRANT SELECT, INSERT, UPDATE, DELETE ON sse_events, sse_offset, sse_refused TO %I', node_role);
  END IF;
  IF app_role IS NOT NULL THEN
    EXECUTE format('GRANT INSERT ON sse_events TO %I', app_role);
    EXECUTE format('GRANT EXECUTE ON FUNCTION sse_publish(text, text, text), sse_publish(text, json, text), '
                   'sse_publish(text, jsonb, text), sse_remove(text) TO %I', app_role);
  END IF;
  FOR wanted IN
    SELECT relname, policy, definition
    FROM pg_class c JOIN (VALUES
      ('{sse_events,sse_offset,sse_refused}'::name[], 'sse_node_' || node_role,
       'TO ' || quote_ident(node_role) || ' USING (true)'),
      ('{sse_events}', 'sse_app_' || app_role, 'FOR INSERT TO ' || quote_ident(app_role) || ' WITH CHECK (true)')
    ) policies (tables, policy, definition) ON relname = ANY (tables)
    WHERE has_outbox AND relnamespace = home AND relrowsecurity AND policy IS NOT NULL
      AND NOT EXISTS (SELECT FROM pg_policy WHERE polrelid = c.oid AND polname = policy::name)
  LOOP
    EXECUTE format('CREATE POLICY %I ON %I %s', wanted.policy, wanted.relname, wanted.definition);
  END LOOP;

  {{checks}}

  PERFORM set_config('search_path', original_path, true), set_config('lock_timeout', original_lock_timeout, true),
          set_config('client_min_messages', original_min_messages, true);
END $setup$;
