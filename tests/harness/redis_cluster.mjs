// A real Redis Cluster for tests, and the operations that move a hash slot to another server.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { here } from './net.mjs';
import { freePort } from './node.mjs';
import { redisServer } from './redis.mjs';
import { until } from './wait.mjs';

/**
 * @typedef {import('./redis.mjs').Redis & { id: string, busPort: number, clientPort: number }} Member
 *   `clientPort` is the port that the cluster announces. With TLS, `port` stays unencrypted for the test's own use.
 */

const slotCount = 16384;
const convergenceMs = 60_000;

/** Every node notices a migration that stays open for this long (docs/failures.md, "Undetected loss of keys"). */
export const leaseMs = 5000;

/** Replicas take over only when a test asks for it, so that a busy machine causes no failover. */
const settings = {
  'cluster-enabled': 'yes',
  'cluster-node-timeout': 4000,
  'cluster-replica-no-failover': 'yes',
  'cluster-replica-validity-factor': 0,
  'cluster-allow-replica-migration': 'no',
  'repl-diskless-sync-delay': 0,
};

/** @param {Member} server @param {...(string | number)} command */
async function expectOk(server, ...command) {
  const reply = await server.cli(...command.map(String));
  if (!/^(OK|NOKEY)/.test(reply)) throw new Error(`${command.slice(0, 4).join(' ')} at ${server.address}: ${reply}`);
}

/** Returns a field of INFO, or undefined if the server is down. @param {Member} server @param {string} name */
export async function infoField(server, name) {
  return (await server.cli('INFO').catch(() => '')).match(new RegExp(`^${name}:(.*?)\r?$`, 'm'))?.[1];
}

/** The part of a line of CLUSTER NODES on which all servers agree. @param {string} line */
function roleAndSlots(line) {
  const [id, , flags, master, , , , , ...slots] = line.split(' ');
  return [id, flags, master, ...slots.filter((range) => !range.startsWith('['))].join(' ');
}

async function startMember(stage, on, options, certificate) {
  const busPort = await freePort();
  const all = { ...settings, 'cluster-port': busPort, ...options };
  if (certificate) {
    const files = { 'tls-cert-file': certificate.certificate, 'tls-key-file': certificate.key };
    Object.assign(all, files, { 'tls-port': await freePort(), 'tls-ca-cert-file': certificate.authority });
    Object.assign(all, { 'tls-cluster': 'yes', 'tls-replication': 'yes', 'tls-auth-clients': 'no' });
  }
  const args = Object.entries(all).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const server = await redisServer(stage, args, on);
  const id = await server.cli('CLUSTER', 'MYID');
  return Object.assign(server, { id, busPort, clientPort: all['tls-port'] ?? server.port });
}

/** The migration of one slot, in the steps of `redis-cli --cluster reshard`. */
export class Migration {
  /** @param {string} slot @param {Member} source @param {Member} target */
  constructor(slot, source, target) {
    Object.assign(this, { slot, source, target });
  }

  async begin() {
    await expectOk(this.target, 'CLUSTER', 'SETSLOT', this.slot, 'IMPORTING', this.source.id);
    await expectOk(this.source, 'CLUSTER', 'SETSLOT', this.slot, 'MIGRATING', this.target.id);
    return this;
  }

  /** Moves the keys for which `matches(key, index)` is true, and returns how many they were. */
  async moveKeys(matches = () => true) {
    const listed = await this.source.cli('CLUSTER', 'GETKEYSINSLOT', this.slot, '1000000');
    const keys = listed.split('\n').filter(Boolean).filter(matches);
    const destination = [this.target.on.address, this.target.clientPort, '', 0, 60_000];
    for (let i = 0; i < keys.length; i += 500) {
      await expectOk(this.source, 'MIGRATE', ...destination, 'KEYS', ...keys.slice(i, i + 500));
    }
    return keys.length;
  }

  async finish() {
    await this.moveKeys();
    for (const server of [this.target, this.source]) {
      await expectOk(server, 'CLUSTER', 'SETSLOT', this.slot, 'NODE', this.target.id);
    }
  }

  /** Completes an interrupted migration, as the manual recommends. @param {Member} source The slot's master now. */
  async repair(source = this.source) {
    this.source = source;
    // An importing server does not learn that its source has failed over, and considers the cluster down.
    await expectOk(this.target, 'CLUSTER', 'SETSLOT', this.slot, 'NODE', source.id);
    await until('the target is up', async () => /state:ok/.test(await this.target.cli('CLUSTER', 'INFO')));
    await this.begin();
    await this.finish();
  }

  /** Makes both servers forget the migration, and leaves the keys where they are. */
  async cancel() {
    for (const server of [this.target, this.source]) await expectOk(server, 'CLUSTER', 'SETSLOT', this.slot, 'STABLE');
  }
}

/** Three masters with one replica each. A `prefix` is the value of `redis.prefix`. */
export class RedisCluster {
  /** @type {Member[]} */
  servers = [];

  /**
   * @param {import('./stage.mjs').Stage} stage
   * @param {{ on?: object, options?: object, certificate?: object, replicas?: boolean }} [setup] `options` are Redis
   *   settings. `certificate` enables TLS, and has the files `certificate`, `key` and `authority`.
   */
  static async start(stage, { on = here, options = {}, certificate, replicas = true } = {}) {
    const cluster = new RedisCluster();
    const { servers } = cluster;
    for (let i = 0; i < (replicas ? 6 : 3); i += 1) servers.push(await startMember(stage, on, options, certificate));
    for (const [i, server] of servers.entries()) {
      await expectOk(server, 'CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
      const [first, end] = [i, i + 1].map((third) => Math.round((third * slotCount) / 3));
      if (i < 3) await expectOk(server, 'CLUSTER', 'ADDSLOTSRANGE', first, end - 1);
      for (const other of servers.slice(0, i)) {
        await expectOk(server, 'CLUSTER', 'MEET', on.address, other.clientPort, other.busPort);
      }
    }
    for (const [i, replica] of servers.slice(3).entries()) {
      const replicates = async () => (await replica.cli('CLUSTER', 'REPLICATE', servers[i].id)) === 'OK';
      await until('the replica knows its master', replicates, convergenceMs);
    }
    await cluster.healthy();
    return cluster;
  }

  /** Waits until all servers are up and agree on roles and slots, and all replicas have their data. */
  async healthy() {
    const viewOf = async (server) => {
      const lines = (await server.cli('CLUSTER', 'NODES')).replace(/myself,|,nofailover/g, '').split('\n');
      const isOk = (await server.cli('CLUSTER', 'INFO')).includes('cluster_state:ok');
      if (!isOk || lines.length !== this.servers.length || /fail|handshake/.test(lines.join())) return undefined;
      if ((await infoField(server, 'master_link_status')) === 'down') return undefined;
      return lines.map(roleAndSlots).sort().join('\n');
    };
    const agree = async () => {
      const first = await viewOf(this.servers[0]);
      for (const server of this.servers.slice(1)) if (!first || (await viewOf(server)) !== first) return false;
      return true;
    };
    await until('the Redis Cluster is healthy', () => agree().catch(() => false), convergenceMs);
  }

  /** @returns {Promise<Member>} The server that considers itself the master of the prefix's slot. */
  masterOf(prefix = 'sse') {
    const find = async () => {
      for (const server of this.servers) {
        if (/^(0$|ASK)/.test(await server.cli('EXISTS', `{${prefix}}:none`).catch(() => ''))) return server;
      }
      return undefined;
    };
    return until(`a master serves {${prefix}}`, find, convergenceMs);
  }

  /** @param {Member} master @returns {Promise<Member>} */
  async replicaOf(master) {
    const ports = await Promise.all(this.servers.map((server) => infoField(server, 'master_port')));
    return this.servers[ports.indexOf(String(master.clientPort))];
  }

  /** Starts to migrate the prefix's slot to `target`, by default to the next master. */
  async beginMigration(prefix = 'sse', target = undefined) {
    await this.healthy();
    const source = await this.masterOf(prefix);
    const roles = await Promise.all(this.servers.map((server) => infoField(server, 'role')));
    const masters = this.servers.filter((_, i) => roles[i] === 'master');
    const next = masters[(masters.indexOf(source) + 1) % masters.length];
    return new Migration(await source.cli('CLUSTER', 'KEYSLOT', prefix), source, target ?? next).begin();
  }

  /** Promotes the replica of the prefix's master in a coordinated failover, and returns it. */
  async failOver(prefix = 'sse') {
    await this.healthy();
    const replica = await this.replicaOf(await this.masterOf(prefix));
    // Redis abandons an attempt after five seconds.
    let retryAt = 0;
    const isPromoted = async () => {
      if ((await infoField(replica, 'role')) === 'master') return true;
      if (Date.now() < retryAt) return false;
      retryAt = Date.now() + 10_000;
      await replica.cli('CLUSTER', 'FAILOVER');
      return false;
    };
    await until('the replica is promoted', isPromoted, convergenceMs);
    return replica;
  }

  /**
   * Kills the prefix's master, waits until the cluster has elected its replica, and returns the dead server.
   * @param {() => Promise<unknown>} whileUnreplicated The replica does not receive what is written during this call.
   */
  async killMaster(whileUnreplicated, prefix = 'sse') {
    await this.healthy();
    const master = await this.masterOf(prefix);
    const replica = await this.replicaOf(master);
    const offset = Number(await infoField(master, 'master_repl_offset'));
    await until('the replica has caught up', async () => (await infoField(replica, 'master_repl_offset')) >= offset);
    await replica.program.freeze();
    await master.cli('CLIENT', 'KILL', 'TYPE', 'replica');
    await whileUnreplicated();
    await master.kill();
    replica.program.signal('SIGCONT');
    await expectOk(replica, 'CONFIG', 'SET', 'cluster-replica-no-failover', 'no');
    await until('the replica is elected', async () => (await infoField(replica, 'role')) === 'master', convergenceMs);
    await expectOk(replica, 'CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
    return master;
  }

  /**
   * Creates a user with the permissions for a single server and with `rules`, and returns its `redis.*` options.
   * @param {...string} rules
   */
  async createUser(...rules) {
    const basic = 'on >secret ~{sse}:* +@read +@write +@scripting -@dangerous +info +time'.split(' ');
    for (const server of this.servers) await expectOk(server, 'ACL', 'SETUSER', 'sse', ...basic, ...rules);
    return { user: 'sse', password: 'secret' };
  }

  /** Runs `redis-cli --cluster COMMAND`. */
  async manage(command, ...options) {
    const words = ['--cluster', command, this.servers[0].address, '--cluster-yes', ...options];
    await promisify(execFile)('redis-cli', words).catch((error) => {
      throw new Error(`redis-cli ${words.join(' ')}: ${error.stdout}${error.stderr}`);
    });
  }
}
