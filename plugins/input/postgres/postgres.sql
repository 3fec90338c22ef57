-- What sse-cluster needs in a database of PostgreSQL 13 or newer. It may be run again, and then changes no data.
--
--   SELECT sse_publish('orders/42', row_to_json(o), 'changed') FROM orders o WHERE id = 42;

-- Events that wait to be published. The node deletes a row when it is done with it.
CREATE TABLE IF NOT EXISTS sse_events (
  id      bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  xid     xid8 NOT NULL DEFAULT pg_current_xact_id(),
  at      timestamptz NOT NULL DEFAULT clock_timestamp(),
  channel text NOT NULL,
  event   text,
  data    text NOT NULL
);
CREATE INDEX IF NOT EXISTS sse_events_xid ON sse_events (xid, id);

-- Events that the node cannot publish, and why. They stay until you delete them.
CREATE TABLE IF NOT EXISTS sse_refused (
  number  bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  at      timestamptz NOT NULL,
  channel text NOT NULL,
  event   text,
  data    text NOT NULL,
  reason  text NOT NULL
);

-- How far the nodes have read, and which of them reads. Only nodes change this one row.
CREATE TABLE IF NOT EXISTS sse_offset (
  one     boolean PRIMARY KEY DEFAULT true CHECK (one),
  past    pg_snapshot NOT NULL DEFAULT '1:1:',        -- what this snapshot shows is published
  upto    pg_snapshot NOT NULL DEFAULT '1:1:',        -- and so is what this one shows,
  last    bigint NOT NULL DEFAULT 0,                  -- up to this id
  node    text,                                       -- has the lease
  until   timestamptz,                                -- when that ends
  asleep  boolean NOT NULL DEFAULT false,             -- the node wants to be notified
  written xid8 NOT NULL DEFAULT pg_current_xact_id()  -- differs from the row's xmin if a dump was restored
);
INSERT INTO sse_offset DEFAULT VALUES ON CONFLICT DO NOTHING;

CREATE OR REPLACE FUNCTION sse_publish(channel text, data text, event text DEFAULT NULL) RETURNS void
LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  INSERT INTO sse_events (channel, event, data) VALUES ($1, $3, $2);
  -- A transaction that notifies takes one lock of the whole server while it commits.
  IF (SELECT asleep FROM sse_offset) THEN
    PERFORM pg_notify('sse_events', '');
  END IF;
END $$;

CREATE OR REPLACE FUNCTION sse_publish(channel text, data json, event text DEFAULT NULL) RETURNS void
LANGUAGE sql SET search_path FROM CURRENT AS 'SELECT sse_publish($1, $2::text, $3)';

CREATE OR REPLACE FUNCTION sse_publish(channel text, data jsonb, event text DEFAULT NULL) RETURNS void
LANGUAGE sql SET search_path FROM CURRENT AS 'SELECT sse_publish($1, $2::text, $3)';
