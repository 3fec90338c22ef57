// PostgreSQL and PgBouncer of a test, on loopback, and nodes that read from them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { startCluster } from './cluster.mjs';
import { freePort } from './node.mjs';
import { Program, root, run } from './process.mjs';
import { until } from './wait.mjs';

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

  /** `settings` are such as `max_connections=9`. */
  static begin(stage, settings = []) {
    const args = ['--auth=trust', '--encoding=UTF8', '--locale=C'];
    return Postgres.#make(stage, settings, 'initdb', args);
  }

  /** A server that follows this one by way of `port`. */
  replica(stage, port) {
    const args = ['--host=127.0.0.1', `--port=${port}`, '--checkpoint=fast', '--write-recovery-conf'];
    return Postgres.#make(stage, [], 'pg_basebackup', args);
  }

  static async #make(stage, settings, tool, args) {
    const data = join(folderOf(stage), 'data');
    const server = Object.assign(new Postgres(), { port: await freePort(), data, settings });
    const all = ['--no-sync', '--username=postgres', `--pgdata=${data}`, ...args];
    const made = await run(all, { program: join(programs, tool), prefix, cwd: '/', deadline: 30000 });
    assert.equal(made.code, 0, made.output);
    stage.defer(async () => (server.program.signal('SIGQUIT'), server.program.exited));
    return server.start();
  }

  async start() {
    const args = ['-D', this.data, '-h', '127.0.0.1', '-p', String(this.port), '-k', '', '-c', 'fsync=off'];
    args.push(...this.settings.flatMap((setting) => ['-c', setting]));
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

/** `database` behind PgBouncer, whose `mode` is session or transaction. `moveTo(port)` gives it another server. */
export async function pooled(stage, database, mode) {
  const [file, port] = [join(folderOf(stage), 'pgbouncer.ini'), await freePort()];
  const settings = `listen_addr = 127.0.0.1\nlisten_port = ${port}\nunix_socket_dir =\nauth_type = any`;
  const pointAt = (server) => {
    const target = `${database.name} = host=127.0.0.1 port=${server} user=postgres`;
    writeFileSync(file, `[databases]\n${target}\n[pgbouncer]\n${settings}\npool_mode = ${mode}\n`);
  };
  pointAt(database.port);
  const program = new Program([file], { program: '/usr/sbin/pgbouncer', prefix });
  stage.defer(async () => (program.signal('SIGKILL'), program.exited));
  const behind = new Database(port, database.name);
  await behind.answers();
  const signal = (name, sign) => {
    const seen = program.output.length;
    program.signal(name);
    return until(`PgBouncer says ${sign}`, () => program.output.includes(sign, seen));
  };
  behind.pause = () => signal('SIGUSR1', 'SIGUSR1');
  behind.moveTo = async (server) => {
    pointAt(server);
    await signal('SIGHUP', 'SIGHUP');
    await signal('SIGUSR2', 'SIGUSR2');
  };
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
export const cluster = (stage, transport, database) =>
  startCluster(stage, transport, { size: 2, config: reading(database), proxied: true });
