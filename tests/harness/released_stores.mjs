// Opens the data that a release has stored. `release.stored()` returns a fresh copy of it.
import { statSync } from 'node:fs';
import { clockOff } from './clock.mjs';
import { NatsServer } from './nats.mjs';
import { redisServer, safe } from './redis.mjs';

const keepOldEvents = { max_age: '36500d' };

/** By transport: starts a server on the data in `path` if there is one, and returns the transport's options. */
export const engines = {
  disk: async (_, path) => ({ path, ...keepOldEvents }),
  nats: async (stage, store) => ({ servers: [(await NatsServer.start(stage, '', { store })).address] }),
  redis: async (stage, path) => {
    const server = await redisServer(stage, [...safe, '--dir', path]);
    return { servers: [server.address], ...keepOldEvents };
  },
};

/** Options of a node whose clock starts `secondsLater` after `file` was written. Stored runs expire after a day. */
export function clockAt(file, secondsLater = 0) {
  const age = Math.floor((Date.now() - statSync(file).mtimeMs) / 1000) - secondsLater;
  return clockOff(age < 0 ? `+${-age}` : `-${age}`);
}
