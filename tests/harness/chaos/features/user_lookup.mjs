// The user lookup: a gap that a user received can be found after the user has left, unless the node has restarted.
import { pause } from '../../wait.mjs';
import { HttpStream } from '../clients.mjs';
import { now, request } from '../world.mjs';

/** Returns the epoch of the node's process, or undefined if it does not respond. */
async function epochOf(node) {
  const response = await request(node, 'GET', '/status?channels=none');
  return response.status === 200 ? response.json().node.tag : undefined;
}

/** Resumes from an ID that no node has, and leaves after the gap. Returns whether that gap arrived. */
async function receiveGap(node, user) {
  const { promise, resolve } = Promise.withResolvers();
  const onEvent = ({ event }) => event === 'gap' && resolve(true);
  const stream = new HttpStream(`/channel/support/client/${user}`, () => node, onEvent, 'forgotten');
  const received = await Promise.race([promise, pause(2000).then(() => false)]);
  stream.close();
  return received;
}

async function visit(history, node, user) {
  const epoch = await epochOf(node);
  if (!epoch || !(await receiveGap(node, user))) return;
  const response = await request(node, 'GET', `/users/${user}`);
  const row = response.status === 200 && response.json().nodes.find((each) => each.node === node.name);
  if (row?.state !== 'answered') return;
  const gaps = [...row.streams, ...row.closed].flatMap((stream) => stream.gaps.map(({ reason }) => reason));
  history.lookups.push({ user, node: node.name, at: now(), gaps, sameProcess: (await epochOf(node)) === epoch });
}

export const userLookup = {
  name: 'user lookup',
  // Earlier releases keep no closed streams, and behind a load balancer the stream's node is unknown.
  appliesTo: (plan) => !plan.released && !plan.defaults,

  async start(world) {
    const history = { lookups: [] };
    world.every(3000, (number) => visit(history, world.node(number), `customer-${number}`), 2);
    return history;
  },

  *check({ lookups }) {
    for (const { user, node, at, gaps, sameProcess } of lookups) {
      if (sameProcess && !gaps.includes('unknown-id')) yield ['gap not recorded', `${user} on ${node} at ${at} ms`];
    }
  },
};
