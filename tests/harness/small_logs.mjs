// Scenarios on each persistent transport, with an event log of 1 MiB and a saved copy of the values beside it.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { folder } from './disk.mjs';
import { NatsServer, missing as noNats } from './nats.mjs';
import { redisServer } from './redis.mjs';
import { scenario } from './stage.mjs';
import { latest, set } from './values.mjs';
import { until } from './wait.mjs';

/** By transport: its options for a log that is small, and how an operator deletes the log or the copy. */
const engines = {
  async disk(stage) {
    const path = folder(stage);
    const drop = (name) => ['', '-wal', '-shm'].forEach((end) => rmSync(join(path, name + end), { force: true }));
    return { options: { path, max_size: '1MiB' }, dropLog: () => drop('events.db'), dropCopy: () => drop('values.db') };
  },
  async redis(stage) {
    const server = await redisServer(stage);
    return {
      server,
      options: { servers: [server.address], max_bytes: '1MiB' },
      dropLog: () => server.cli('del', '{sse}:log', '{sse}:head'),
      dropCopy: () => server.cli('del', '{sse}:values'),
    };
  },
  async nats(stage) {
    const server = await NatsServer.start(stage);
    return {
      server,
      options: { servers: [server.address], max_bytes: '1MiB' },
      dropLog: () => server.request('$JS.API.STREAM.DELETE.sse'),
      dropCopy: () => server.request('$JS.API.STREAM.DELETE.sse-values'),
    };
  },
};

/** `body(stage, start, engine)`, where `start(options, config)` gives a new node on the same log. */
export function withLogs(name, body, only = Object.keys(engines)) {
  for (const transport of only) {
    const play = async (stage) => {
      const engine = await engines[transport](stage);
      const start = (options, config = latest) =>
        stage.node({ ...config, transport, [transport]: { ...engine.options, ...options } });
      await body(stage, start, engine);
    };
    scenario(`${transport}: ${name}`, play, { seconds: 60, skip: transport === 'nats' && noNats });
  }
}

export const warningsOf = async (node) => (await node.status()).warnings.filter(({ id }) => id.startsWith('values-'));
export const warns = (node, id) =>
  until(id, async () => (await warningsOf(node)).find((each) => each.id === id));

/** Publishes more than the small log holds. */
export async function overflow(node) {
  for (let i = 0; i < 15; i += 1) await set(node, 'large', 'x'.repeat(100_000));
}
