// Rebalancing: a crowd starts on one node, which then moves these and all other streams. Moving alone causes no gap.
import { checkDelivery } from '../../delivery_checker.mjs';
import { HttpPublisher, HttpStream } from '../clients.mjs';
import { mayBeLostSilently } from '../excuses.mjs';
import { checkGaps } from '../gaps.mjs';
import { eventually, now, recorded } from '../world.mjs';

const crowdSize = 200;

/** A step of a scenario that lasts until a node has moved ten more streams. */
export async function awaitMoves(world) {
  const moved = async () => {
    const counts = await Promise.all(world.nodes.map((node) => node.metric('sse_stream_rebalanced_total')));
    return counts.reduce((sum, count) => sum + count);
  };
  const before = await moved();
  await eventually('streams are moved', async () => (await moved()) >= before + 10);
}

function publish(world, history, more) {
  const write = { data: `event ${history.writes.length}`, ...more };
  history.writes.push(write);
  return recorded(write, () => new HttpPublisher(world, history.writes.length).publish('moves', write.data));
}

export const rebalancing = {
  name: 'rebalancing',
  config: { stream: { rebalance: true } },
  appliesTo: (plan) => Boolean(plan.rebalances),

  async start(world) {
    const history = { writes: [], readers: [] };
    const first = await eventually('a publish succeeds', () => new HttpPublisher(world, 0).publish('start', 'start'));
    for (let i = 0; i < crowdSize; i += 1) {
      const received = [];
      const record = ({ event, data }) =>
        received.push(event === 'gap' ? { gap: data, at: now() } : { data, at: now() });
      let connections = 0;
      const chooseNode = () => (connections++ === 0 ? world.node(0) : world.pick(world.nodes));
      const stream = new HttpStream('/subscribe/moves', chooseNode, record, first.json().id);
      history.readers.push({ name: `reader ${i}`, received, connections: stream.connections });
    }
    world.every(700, () => publish(world, history), 1);
    return history;
  },

  observe: (world, history) => publish(world, history, { afterRecovery: true }),

  *check({ writes, readers }, timeline) {
    const published = writes.map((write) => ({
      ...write,
      key: write.data,
      beganAt: write.began,
      storedAt: write.began,
    }));
    const firstFault = timeline.faults.find(({ kind }) => kind !== 'awaitMoves')?.from ?? Infinity;
    for (const reader of readers) {
      const entries = reader.received.map(({ data, ...entry }) => ({ key: data, ...entry }));
      const findings = checkDelivery(published, entries, {
        mayBeMissing: (write) => write.afterRecovery || mayBeLostSilently(timeline, write),
        mayRepeat: () => true,
        startsReplay: ({ gap }) => Boolean(gap),
      });
      for (const { kind, detail } of findings) {
        if (kind === 'lost' || kind === 'lateGap') yield ['lost without a gap', `${reader.name}: ${detail}`];
      }
      // A node must not move a stream whose events it could evict meanwhile, so a move alone excuses nothing.
      const connections = reader.connections.filter((at) => at >= firstFault);
      yield* checkGaps({ ...reader, connections }, writes, findings, timeline);
    }
  },
};
