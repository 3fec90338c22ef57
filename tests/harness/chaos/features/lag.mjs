// After the faults, every node reports that it has caught up, and no read of the event log stays queued.
import { request } from '../world.mjs';

const maxLagMs = 5000;

export const lag = {
  name: 'lag',

  async start() {
    return { delays: {} };
  },

  async observe(world, { delays }) {
    for (const node of world.nodes) {
      const response = await request(node, 'GET', '/status?channels=none');
      // Released nodes have no `delays`. The other features report a node that does not respond.
      if (response.status === 200) delays[node.name] = response.json().delays ?? {};
    }
  },

  *check({ delays }) {
    for (const [node, { lag_ms: lagMs, queued_reads: queued }] of Object.entries(delays)) {
      if (lagMs > maxLagMs) yield ['lagging', `${node} reports a lag of ${lagMs} ms, expected at most ${maxLagMs} ms`];
      if (queued > 0) yield ['queued', `${node} has ${queued} queued reads, expected none`];
    }
  },
};
