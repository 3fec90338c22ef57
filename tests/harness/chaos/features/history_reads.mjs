// Reads of old events: a node returns them, a gap or a temporary error, but never an incomplete history.
import { HttpPublisher } from '../clients.mjs';
import { duringFault, isReleased, lossesDuring, spansNewEpoch } from '../excuses.mjs';
import { eventually, now, request } from '../world.mjs';

const events = ['a', 'b', 'c', 'd', 'e', 'f'];
const expected = events.slice(-4);

async function poll(history, node, query) {
  const read = { node: node.name, query, began: now() };
  const response = await request(node, 'GET', `/events?channel=archive&${query}`);
  const page = response.status === 200 ? response.json().events : [];
  const received = page.map(({ event, data }) => (event === 'gap' ? 'gap' : data));
  history.reads.push({ ...read, ended: now(), status: response.status, received });
}

export const historyReads = {
  name: 'history reads',
  transports: ['disk', 'nats', 'redis', 'postgres'],
  appliesTo: (plan) => !plan.evicts,

  async start(world) {
    const history = { reads: [] };
    const ids = [];
    for (const data of events) ids.push((await new HttpPublisher(world, 0).publish('archive', data)).json().id);
    for (const node of world.nodes) {
      const newest = async () => (await request(node, 'GET', '/events?channel=archive&last=1')).json().events[0];
      await eventually(`${node.name} has the events`, async () => (await newest()).data === events.at(-1));
    }
    const queries = [`last=${expected.length}`, `last_event_id=${ids.at(-expected.length - 1)}`];
    world.every(700, (number) => poll(history, world.node(number), world.pick(queries)));
    return history;
  },

  *check({ reads }, timeline) {
    for (const read of reads) {
      const { node, query, began, ended, status, received } = read;
      const name = `the poll with ${query} on ${node} at ${began} ms`;
      if (status === 0 || (status === 503 && duringFault(timeline, read))) continue;
      if (status !== 200) {
        yield ['failed', `${name} returned ${status}`];
        continue;
      }
      // Up to 0.3.0, a node treats a failed read as an empty result.
      if (isReleased(timeline, node, began) && duringFault(timeline, read)) continue;
      // The events are older than all faults, so each read passes every loss so far.
      const period = { began: 0, ended };
      if (received.includes('gap') && spansNewEpoch(timeline, period)) continue;
      const found = received.filter((data) => data !== 'gap');
      const maxGaps = lossesDuring(timeline, period).reduce((sum, { holes = 0 }) => sum + holes, 0);
      if (found.join() !== expected.join()) yield ['wrong events', `${name} returned [${received}]`];
      else if (received.length - found.length > maxGaps) yield ['too many gaps', `${name} returned [${received}]`];
    }
  },
};
