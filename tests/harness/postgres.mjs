// PostgreSQL and PgBouncer of a test, on loopback, and nodes that read from them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { startCluster } from './cluster.mjs';
import { PgBouncer } from './pgbouncer.mjs';
import { PostgresServer, programs } from './postgres_server.mjs';
import { logSchema } from './postgres_storage.mjs';
import { root, run } from './process.mjs';
import { until } from './wait.mjs';

export const schema = readFileSync(join(root, 'plugins/input/postgres/postgres.sql'), 'utf8');

/** A database with an address, and connections to it that end with `stage`. */
export class Database {
  constructor(port, name) {
    Object.assign(this, { port, name, url: `postgresql://postgres@127.0.0.1:${port}/${name}` });
  }

  async session(stage) {
    const client = new pg.Client(this.url).on('error', () => {});
    await client.connect();
    stage?.defer(() => client.end());
    return client;
  }

  /** The rows of one statement, by a connection of its own. */
  async query(text, values) {
    const client = await this.session();
    return client
      .query(text, values)
      .then(({ rows }) => rows)
      .finally(() => client.end());
  }

  /** Runs one of PostgreSQL's programs on it. */
  async tool(name, args, options) {
    const ran = await run([...args, this.url], { program: join(programs, name), deadline: 60000, ...options });
    assert.equal(ran.code, 0, ran.output);
    return ran.stdout;
  }

  answers() {
    return until('the database answers', () => this.query('SELECT 1').catch(() => false), 20000);
  }

  /** Waits until the nodes have published and deleted all rows. */
  emptied(ms = 30000) {
    return until('sse_events is empty', async () => (await this.query('TABLE sse_events LIMIT 1')).length === 0, ms);
  }
}

export class Postgres extends PostgresServer {
  #databases = 0;

  /** A new database, in which `sql` was run. */
  async database(sql = schema, options = '') {
    const database = new Database(this.port, `d${(this.#databases += 1)}`);
    await new Database(this.port, 'postgres').query(`CREATE DATABASE ${database.name} ${options}`);
    await database.query(sql);
    return database;
  }
}

/** `database` behind PgBouncer, whose `mode` is session or transaction. `moveTo(port)` gives it another server. */
export async function pooled(stage, database, mode) {
  const pooler = await PgBouncer.start(stage, database, { user: 'postgres', database: database.name, mode });
  const behind = new Database(pooler.port, database.name);
  await behind.answers();
  behind.pause = () => pooler.pause();
  behind.moveTo = (port) => pooler.moveTo({ port });
  return behind;
}

export const reading = (database, more = {}) => ({
  input: ['postgres'],
  postgres: { url: database.url },
  history: { max_events: 100000, max_bytes: '64MiB' },
  ...more,
});

/** The one of `nodes` that has the lease. */
export function readerOf(nodes, ms) {
  const reads = async (node) => ((await node.metric('sse_postgres_reading').catch(() => 0)) ? node : Promise.reject());
  return until('a node reads the table', () => Promise.any(nodes.map(reads)).catch(() => false), ms);
}

/** A node that reads `database`, and a stream of the channel `c`. */
export async function withReader(stage, database, more) {
  const node = await stage.node(reading(database, more));
  await readerOf([node]);
  const publish = (data) => database.query("SELECT sse_publish('c', $1)", [data]);
  return { database, node, publish, reader: await stage.subscribe(node, '/subscribe/c') };
}

export const sleeps = (database) =>
  until('the node sleeps', async () => (await database.query('TABLE sse_offset'))[0].asleep);

/** Running nodes of a transport that read `database`: two, or one with `disk`. */
export async function cluster(stage, transport, database) {
  const setup = { size: 2, config: reading(database) };
  if (transport.plugin !== 'postgres') return startCluster(stage, transport, { ...setup, proxied: true });
  // The input and the transport share one URL, so the log is in the same database.
  await database.query(await logSchema());
  return startCluster(stage, { ...transport, startStorage: async () => ({ options: {} }) }, setup);
}
