// A cluster that reports that it is ready delivers at once. The other checks would wait for a stalled node.
import { stretched } from '../../wait.mjs';
import { HttpPublisher, HttpStream } from '../clients.mjs';
import { eventually, now } from '../world.mjs';

const limitMs = 10_000;

export const latency = {
  name: 'latency',

  async start() {
    return { probes: [] };
  },

  /** Measures only once, directly after the recovery. */
  async observe(world, history) {
    if (history.probes.length > 0) return;
    const began = now();
    history.probes = world.nodes.map(({ name }) => ({ node: name }));
    const streams = world.nodes.map((node, i) => {
      const onEvent = ({ event }) => event === 'gap' || (history.probes[i].delayMs ??= now() - began);
      return new HttpStream('/subscribe?channel=latency&last_event_id=earliest', () => node, onEvent);
    });
    eventually('a publish succeeds', () => new HttpPublisher(world, 0).publish('latency', 'probe')).catch(() => {});
    const arrived = () => history.probes.every(({ delayMs }) => delayMs !== undefined);
    await eventually('the probe arrives', arrived, limitMs).catch(() => {});
    history.limitMs = Math.round(stretched(limitMs));
    for (const stream of streams) stream.close();
  },

  *check(history) {
    for (const { node } of history.probes.filter(({ delayMs }) => delayMs === undefined)) {
      yield ['stalled', `${node} did not deliver a new event within ${history.limitMs} ms`];
    }
  },
};
