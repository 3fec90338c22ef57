// A real nats-server with JetStream on a free port of 127.0.0.1 or of a host, and the nodes that use it.
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { here } from './net.mjs';
import { freePort } from './node.mjs';
import { Program } from './process.mjs';
import { alarm, until, within } from './wait.mjs';

const usual = process.env.SSE_NATS_SERVER || 'nats-server';
const said = spawnSync(usual, ['--version'], { encoding: 'utf8' });

/** Why tests with it cannot run, or false. SSE_NATS_SERVER names another one than that of the PATH. */
export const missing = said.error ? 'nats-server is not installed' : false;
/** "2.9.10" */
export const version = /\d[\d.]+/.exec(said.stdout)?.[0];
/** The same for tests that cut ways between servers: older ones lose the order of events then. */
export const tooOld =
  missing || (/^2\.\d\./.test(version) && 'it takes NATS 2.10 or newer: SSE_NATS_SERVER=$(scripts/tools/find-nats)');

export class NatsServer {
  /**
   * One that runs and ends with the test. `settings`: further lines of its configuration; `store`: what it has; `on`:
   * the host where it is; `program`: another than the usual one.
   */
  static async start(stage, settings = '', { store, on, program } = {}) {
    const server = new NatsServer(await freePort(), settings, { store, on, program });
    stage.defer(() => server.dispose());
    await server.start();
    return server;
  }

  /** Servers that form a cluster, so that each event is on all of them; `hosts` and `stores`: where each is. */
  static async cluster(stage, count, { hosts = [], stores = [], program } = {}) {
    const ports = await Promise.all(Array.from({ length: count }, freePort));
    const places = ports.map((port, i) => `${(hosts[i] ?? here).address}:${port}`);
    const routes = `[${places.map((place) => `"nats://${place}"`)}]`;
    const servers = [];
    for (const [i, place] of places.entries()) {
      const settings = `server_name: "s${i}"\ncluster { name: test, listen: "${place}", routes: ${routes} }\n`;
      servers.push(new NatsServer(await freePort(), settings, { on: hosts[i], store: stores[i], program }));
      stage.defer(() => servers[i].dispose());
    }
    await Promise.all(servers.map((server) => server.start()));
    return servers;
  }

  constructor(port, settings, { store, on = here, program = usual } = {}) {
    Object.assign(this, { port, on, executable: program, address: `${on.address}:${port}` });
    this.folder = mkdtempSync(join(tmpdir(), 'sse-nats-'));
    this.store = store ?? join(this.folder, 'store');
    this.file = join(this.folder, 'server.conf');
    this.configure(settings);
  }

  /** A running server takes new settings by SIGHUP. */
  configure(settings) {
    const own = `listen: "${this.address}"\njetstream { store_dir: "${this.store}" }\n`;
    writeFileSync(this.file, own + settings);
  }

  async start() {
    this.program = new Program(['-c', this.file], { program: this.executable, prefix: this.on.prefix });
    await until('nats-server takes connections', async () => {
      if (this.program.ended) throw new Error(`nats-server ended: ${this.program.output}`);
      return this.answers();
    });
  }

  #connect() {
    return net.connect(this.port, this.on.address);
  }

  /** Whether the server greets a client now. */
  answers() {
    return new Promise((resolve) => {
      const socket = this.#connect();
      const disarm = alarm(() => socket.destroy(), 500);
      socket.on('error', () => {});
      socket.on('data', () => (resolve(true), socket.destroy()));
      socket.on('close', () => (disarm(), resolve(false)));
    });
  }

  signal(name) {
    this.program.signal(name);
  }

  async kill() {
    this.signal('SIGKILL');
    await within('nats-server ends', this.program.exited);
  }

  async dispose() {
    await this.kill();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Publishes as another program does, and gives the answer of JetStream. */
  async request(subject, text = '', headers = {}) {
    const socket = this.#connect();
    let received = '';
    socket.setEncoding('utf8').on('data', (chunk) => (received += chunk));
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    const head = lines.length ? `NATS/1.0\r\n${lines.join('')}\r\n` : '';
    const size = Buffer.byteLength(head + text);
    const sizes = head ? `${Buffer.byteLength(head)} ${size}` : size;
    const inbox = `answer-${randomUUID()}`;
    socket.write(`CONNECT {"verbose":false,"headers":true,"no_responders":true}\r\nSUB ${inbox} 1\r\n`);
    socket.write(`${head ? 'HPUB' : 'PUB'} ${subject} ${inbox} ${sizes}\r\n${head}${text}\r\n`);
    try {
      return await until('an answer of nats-server', () => received.match(/H?MSG answer-[^]*?\r\n([^]*)\r\n/)?.[1]);
    } finally {
      socket.destroy();
    }
  }
}

/**
 * The server of a cluster that leads the event stream. During an election, and right after it has rejoined the cluster,
 * a server returns an error or names no leader, so this tries each server until one names it.
 */
export function leaderOf(servers) {
  const findLeader = async () => {
    for (const server of servers) {
      const { cluster } = await server
        .request('$JS.API.STREAM.INFO.sse')
        .then(JSON.parse)
        .catch(() => ({}));
      if (cluster?.leader) return servers[Number(cluster.leader.slice(1))];
    }
  };
  return until('NATS reports the leader of the stream', findLeader, 30_000);
}

/** A node that keeps its events on `server`, not started yet. `options` are those of Node. */
export async function prepareNode(stage, server, name = 'a', config = {}, options = {}) {
  const { nats, ...others } = config;
  const own = { node: { name }, http: { port: await freePort() } };
  return stage.prepare({ ...others, ...own, transport: 'nats', nats: { servers: [server.address], ...nats } }, options);
}

/** Running nodes `a`, `b`, … that share a server. */
export async function natsNodes(stage, server, count, config) {
  const names = Array.from({ length: count }, (_, i) => 'abcdefgh'[i]);
  const nodes = await Promise.all(names.map((name) => prepareNode(stage, server, name, config)));
  return Promise.all(nodes.map((node) => node.start()));
}
