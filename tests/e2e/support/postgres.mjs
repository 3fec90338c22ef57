// PostgreSQL and PgBouncer of a test, on loopback, and nodes that read from them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { prepareDisk } from './disk.mjs';
import { freePort } from './node.mjs';
import { engines, sharing } from './presence.mjs';
import { Program, linkedIn, root, run } from './process.mjs';
import { linked } from './stage.mjs';
import { until } from './wait.mjs';

export const skip = linkedIn && 'the one executable has no input/postgres';
export const schema = readFileSync(join(root, 'plugins/input/postgres/postgres.sql'), 'utf8');
const versions = '/usr/lib/postgresql';
const programs = join(versions, String(Math.max(...readdirSync(versions).map(Number))), 'bin');
// Neither server runs as root.
const prefix = process.getuid() === 0 ? ['setpriv', '--reuid=postgres', '--regid=postgres', '--clear-groups'] : [];

function folderOf(stage) {
  const folder = mkdtempSync(join(tmpdir(), 'sse-postgres-'));
  chmodSync(folder, 0o777);
  stage.defer(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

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

export class Postgres {
  #databases = 0;

  static async begin(stage) {
    const server = Object.assign(new Postgres(), { port: await freePort(), data: join(folderOf(stage), 'data') });
    const args = ['--no-sync', '--auth=trust', '--username=postgres', '--encoding=UTF8', '--locale=C', server.data];
    const made = await run(args, { program: join(programs, 'initdb'), prefix, cwd: '/', deadline: 30000 });
    assert.equal(made.code, 0, made.output);
    stage.defer(async () => (server.program.signal('SIGQUIT'), server.program.exited));
    return server.start();
  }

  async start() {
    const args = ['-D', this.data, '-h', '127.0.0.1', '-p', String(this.port), '-k', '', '-c', 'fsync=off'];
    this.program = new Program(args, { program: join(programs, 'postgres'), prefix, cwd: '/' });
    await new Database(this.port, 'postgres').answers();
    return this;
  }

  /** kill -9 of all its processes. */
  async kill() {
    await this.program.freeze();
    const { pid } = this.program.child;
    const children = execFileSync('ps', ['-o', 'pid=', '--ppid', String(pid)], { encoding: 'utf8' }).match(/\d+/g);
    for (const each of [...children, pid]) process.kill(Number(each), 'SIGKILL');
    await this.program.exited;
    rmSync(join(this.data, 'postmaster.pid'));
  }

  /** A new database, in which `sql` was run. */
  async database(sql = schema, options = '') {
    const database = new Database(this.port, `d${(this.#databases += 1)}`);
    await new Database(this.port, 'postgres').query(`CREATE DATABASE ${database.name} ${options}`);
    await database.query(sql);
    return database;
  }
}

/** `database` behind PgBouncer, whose `mode` is session or transaction. */
export async function pooled(stage, database, mode) {
  const [folder, port] = [folderOf(stage), await freePort()];
  const target = `${database.name} = host=127.0.0.1 port=${database.port} user=postgres`;
  const settings = `listen_addr = 127.0.0.1\nlisten_port = ${port}\nunix_socket_dir =\nauth_type = any`;
  writeFileSync(
    join(folder, 'pgbouncer.ini'),
    `[databases]\n${target}\n[pgbouncer]\n${settings}\npool_mode = ${mode}\n`,
  );
  const program = new Program([join(folder, 'pgbouncer.ini')], { program: '/usr/sbin/pgbouncer', prefix });
  stage.defer(async () => (program.signal('SIGKILL'), program.exited));
  const behind = new Database(port, database.name);
  await behind.answers();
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

/** Running nodes of a transport that read `database`: two, or one with `disk`. */
export async function cluster(stage, transport, database) {
  const config = reading(database);
  if (transport === 'disk') return { nodes: [await (await prepareDisk(stage, config)).start()] };
  if (transport !== 'relay') return sharing(stage, transport, await engines[transport].begin(stage), 2, {}, config);
  const nodes = await stage.pair(config);
  return { nodes, relinked: () => linked(nodes) };
}
