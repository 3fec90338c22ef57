// The cluster of a soak test: two permanent nodes, peers that come and go, and the transport's server.
import { createHmac, randomBytes } from 'node:crypto';
import { Node, freePort } from '../harness/node.mjs';
import { startPostgresStorage } from '../harness/postgres_storage.mjs';
import { redisServer } from '../harness/redis.mjs';
import { foundByGossip, linked } from '../harness/stage.mjs';

const secret = randomBytes(32).toString('hex');

/**
 * With the default limits, this workload would need hours to fill what a node retains, and filling looks like a leak.
 * These limits are reached within ten minutes.
 */
const limits = {
  history: { max_age: '2m', budget: '8MiB' },
  // Records of removed values last an hour unless they exceed a quarter of this budget.
  latest: { budget: '2MiB' },
  stream: { lookup_budget: '256KiB' },
  grow: { max_ended: 500 },
  jwt: { secret, cache_entries: 2000 },
};
const logLimits = { max_bytes: '16MiB' };

const features = {
  auth: ['jwt'],
  cluster: { secret },
  discovery: ['gossip'],
  channels: [{ match: 'value/*', latest: true }],
  presence: { channels: ['lobby', 'room/*'] },
};

const encode = (object) => Buffer.from(JSON.stringify(object)).toString('base64url');

/** The request headers that authenticate `user`, who has the permissions `sse`. */
export function credentialsOf(user, sse = { subscribe: ['*'] }) {
  const text = `${encode({ alg: 'HS256' })}.${encode({ sub: user, sse })}`;
  return { authorization: `Bearer ${text}.${createHmac('sha256', secret).update(text).digest('base64url')}` };
}

const backend = credentialsOf('backend', { publish: ['*'], subscribe: ['*'], admin: ['*'] });

export class Cluster {
  /** The nodes that run from beginning to end, and are measured. */
  nodes = [];
  #created = 0;

  /** `stage` stops the permanent nodes and the server. */
  constructor(stage, transport) {
    Object.assign(this, { stage, transport });
  }

  async start() {
    if (this.transport === 'redis') this.redis = await redisServer(this.stage, ['--appendonly', 'yes']);
    if (this.transport === 'postgres') this.postgres = await startPostgresStorage(this.stage);
    for (const name of ['a', 'b']) {
      const node = await this.createNode(name);
      this.stage.defer(() => node.dispose());
      this.nodes.push(await node.start());
    }
    if (this.transport === 'relay') await linked(this.nodes, foundByGossip);
  }

  /** The permanent node `index`, counting around. */
  node(index) {
    return this.nodes[index % this.nodes.length];
  }

  /** A node with a loopback address that no earlier node had. The caller starts it and disposes of it. */
  async createNode(name) {
    const number = this.#created++;
    const address = `127.1.${Math.floor(number / 250)}.${1 + (number % 250)}`;
    const hosts = this.nodes.map(({ config: { gossip } }) => `${gossip.bind}:${gossip.port}`);
    const node = new Node({
      ...limits,
      ...features,
      node: { name, stop_with_parent: true },
      http: { address },
      gossip: { bind: address, port: await freePort(), hosts },
      transport: this.transport,
      ...(this.redis && { redis: { ...logLimits, servers: [this.redis.address], batch: true } }),
      ...(this.postgres && { postgres: { ...logLimits, ...this.postgres.options } }),
    });
    return Object.assign(node, { name, credentials: backend });
  }
}
