// A PostgreSQL server for one test. It needs no npm package, because the essential tests import it via transports.mjs.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { freePort } from './ports.mjs';
import { Program, root, run } from './process.mjs';
import { until } from './wait.mjs';

/** @import { Stage } from './stage.mjs' */
/** @typedef {{ address: string, prefix: string[] }} Host See net.mjs. */
/** @typedef {{ on?: Host, store?: string }} Location A server's host, and an empty folder for its files. */

function newestInstalled() {
  const parent = '/usr/lib/postgresql';
  const versions = fs.existsSync(parent) ? fs.readdirSync(parent).map(Number) : [];
  return join(parent, String(Math.max(0, ...versions)), 'bin');
}

/** The folder with PostgreSQL's programs. */
export const programs = resolve(process.env.SSE_POSTGRES_BIN || newestInstalled());
/** Why no server can be started, or false. A wrong SSE_POSTGRES_BIN fails the tests instead of skipping them. */
export const missing =
  !process.env.SSE_POSTGRES_BIN && !fs.existsSync(join(programs, 'initdb')) && 'PostgreSQL is not installed';

const isRoot = process.getuid() === 0;
/** A command prefix. PostgreSQL and PgBouncer refuse to run as root, and must not outlive a killed test. */
export const asServerUser = [
  'setpriv',
  ...(isRoot ? ['--reuid=postgres', '--regid=postgres', '--clear-groups'] : []),
  '--pdeathsig=QUIT',
];

/** @type {Host} */
export const loopback = { address: '127.0.0.1', prefix: [] };

/** With `mmap`, a killed server leaves nothing in /dev/shm. */
const defaultSettings = ['fsync=off', 'dynamic_shared_memory_type=mmap'];

/** Returns a temporary folder that the server's user can write. @param {Stage} stage */
export function serverFolder(stage) {
  const folder = fs.mkdtempSync(join(tmpdir(), 'sse-postgres-'));
  fs.chmodSync(folder, 0o777);
  stage.defer(() => fs.rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Runs a program that must succeed, and returns its output. @param {string} program @param {string[]} args */
async function outputOf(program, args, options = {}) {
  const { code, error, stdout, output } = await run(args, { program, cwd: '/', deadline: 60_000, ...options });
  assert.equal(code, 0, `${program}: ${error?.message ?? output}`);
  return stdout;
}

/** Returns a cached data directory, because copying one takes a tenth of the time of initdb. @param {Stage} stage */
async function findTemplate(stage) {
  const initdb = join(programs, 'initdb');
  const args = ['--no-sync', '--username=postgres', '--auth=trust', '--encoding=UTF8', '--locale=C'];
  const identity = JSON.stringify([initdb, fs.statSync(initdb).mtimeMs, args, process.getuid()]);
  const cached = join(root, 'build/postgres', createHash('sha256').update(identity).digest('hex').slice(0, 16));
  if (fs.existsSync(cached)) return cached;

  // The server's user may have no access to the repository.
  const fresh = join(serverFolder(stage), 'data');
  await outputOf(initdb, [...args, fresh], { prefix: asServerUser });
  fs.mkdirSync(dirname(cached), { recursive: true });
  const partial = fs.mkdtempSync(`${cached}-`);
  await outputOf('cp', ['-aT', fresh, partial]);
  try {
    fs.renameSync(partial, cached);
  } catch (error) {
    // A concurrent test may have been faster.
    fs.rmSync(partial, { recursive: true });
    if (!fs.existsSync(cached)) throw error;
  }
  return cached;
}

/** @type {Promise<string> | undefined} */
let template;

/** The postmaster and its children. Each child has its own process group, so they need separate signals. */
class ServerProcesses extends Program {
  /** @type {number[]} A stopped postmaster reaps no child, so these IDs stay valid. */
  #frozenChildren = [];

  async freeze() {
    await super.freeze();
    const { stdout } = spawnSync('ps', ['-o', 'pid=', '--ppid', String(this.child.pid)], { encoding: 'utf8' });
    this.#frozenChildren = (stdout.match(/\d+/g) ?? []).map(Number);
    for (const pid of this.#frozenChildren) process.kill(pid, 'SIGSTOP');
    const hasStopped = (pid) => /^State:\s+[TZ]/m.test(fs.readFileSync(`/proc/${pid}/status`, 'utf8'));
    await until('all PostgreSQL processes have stopped', () => this.#frozenChildren.every(hasStopped));
  }

  /** @param {string} name */
  signal(name) {
    if (name === 'SIGCONT' || name === 'SIGKILL') {
      for (const pid of this.#frozenChildren.splice(0)) process.kill(pid, name);
    }
    super.signal(name);
  }
}

export class PostgresServer {
  /** @type {ServerProcesses | undefined} */
  program;

  /**
   * Use `begin` or `prepare` to create a server.
   * @param {number} port @param {string[]} settings @param {Required<Location>} location
   */
  constructor(port, settings, { on, store }) {
    this.port = port;
    this.settings = settings;
    this.on = on;
    this.store = store;
    this.data = join(store, 'data');
  }

  /**
   * Returns a server that has no files yet. It stops at the end of the test.
   * @param {Stage} stage @param {string[]} [settings] Such as `max_connections=9`. @param {Location} [location]
   */
  static async prepare(stage, settings = [], { on = loopback, store = serverFolder(stage) } = {}) {
    const server = new this(await freePort(), settings, { on, store });
    stage.defer(() => server.stop('SIGQUIT'));
    return server;
  }

  /** Starts an empty server. @param {Stage} stage @param {string[]} [settings] @param {Location} [location] */
  static async begin(stage, settings, location) {
    const server = await this.prepare(stage, settings, location);
    template ??= findTemplate(stage);
    await outputOf('cp', ['-aT', await template, server.data]);
    if (server.on !== loopback) {
      fs.appendFileSync(join(server.data, 'pg_hba.conf'), 'host all,replication all samenet trust\n');
    }
    return server.start();
  }

  /** Also accepts files that a test has copied as root. */
  async start() {
    if (isRoot) await outputOf('chown', ['-R', 'postgres:', this.store]);
    fs.chmodSync(this.data, 0o700);
    fs.rmSync(join(this.data, 'postmaster.pid'), { force: true });
    const args = ['-D', this.data, '-h', this.on.address, '-p', String(this.port), '-k', ''];
    args.push(...[...defaultSettings, ...this.settings].flatMap((setting) => ['-c', setting]));
    const prefix = [...this.on.prefix, ...asServerUser];
    this.program = new ServerProcesses(args, { program: join(programs, 'postgres'), prefix, cwd: '/' });
    const isReady = () => {
      assert.ok(!this.program.ended, `PostgreSQL has exited:\n${this.program.output}`);
      return this.#lockFile().status === 'ready';
    };
    await until('PostgreSQL accepts connections', isReady, 30_000);
    return this;
  }

  #lockFile() {
    const file = join(this.data, 'postmaster.pid');
    const lines = fs.existsSync(file) ? fs.readFileSync(file, 'utf8').split('\n') : [];
    return { sharedMemoryId: lines[6]?.match(/\d+$/)?.[0], status: lines[7]?.trim() };
  }

  /** By default a clean shutdown, after which the server needs no recovery. */
  async stop(signal = 'SIGINT') {
    this.program?.signal('SIGCONT');
    this.program?.signal(signal);
    await this.program?.exited;
  }

  /** A crash of all its processes. */
  async kill() {
    if (this.program.ended) return;
    await this.program.freeze();
    // The segment would outlive the test, and the system has a limited number of them.
    execFileSync('ipcrm', ['--shmem-id', this.#lockFile().sharedMemoryId]);
    this.program.signal('SIGKILL');
    await this.program.exited;
  }

  /** Runs a client program as the superuser, and returns its output. @param {string} name @param {string[]} args */
  tool(name, args, options = {}) {
    const login = [`--host=${this.on.address}`, `--port=${this.port}`, '--username=postgres'];
    return outputOf(join(programs, name), [...login, ...args], options);
  }

  /** Runs a script in the database `postgres`, and returns its rows as text. @param {string} script */
  async sql(script) {
    const flags = ['--no-psqlrc', '--quiet', '--no-align', '--tuples-only', '--set=ON_ERROR_STOP=1'];
    return (await this.tool('psql', flags, { input: script })).trim();
  }

  /** Replaces the data directory `target` with a base backup. @param {string} target @param {...string} flags */
  async backUpTo(target, ...flags) {
    fs.rmSync(target, { recursive: true, force: true });
    await this.tool('pg_basebackup', ['--no-sync', '--checkpoint=fast', `--pgdata=${target}`, ...flags]);
  }

  /** Starts as a streaming replica. @param {PostgresServer} primary @param {number} [port] That of a proxy. */
  async follow(primary, port = primary.port) {
    await primary.backUpTo(this.data, '--write-recovery-conf', `--port=${port}`);
    return this.start();
  }

  /** Returns a new replica of this server. @param {Stage} stage @param {number} [port] That of a proxy. */
  async replica(stage, port) {
    return (await this.constructor.prepare(stage, this.settings)).follow(this, port);
  }

  /** Waits until this replica has all that `primary` has committed so far. @param {PostgresServer} primary */
  async catchUpWith(primary) {
    const position = await primary.sql('SELECT pg_current_wal_flush_lsn()');
    const hasReplayed = async () => (await this.sql(`SELECT pg_last_wal_replay_lsn() >= '${position}'`)) === 't';
    await until('the replica has caught up', hasReplayed, 30_000);
  }

  async promote() {
    assert.equal(await this.sql('SELECT pg_promote()'), 't');
  }
}
