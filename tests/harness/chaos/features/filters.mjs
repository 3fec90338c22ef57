// Filters: readers never receive a rejected or unchanged event, and the retry of a rewritten event is no conflict.
// The nodes run the probe filter, so the events of all other features pass through a filter too.
import { HttpStream, JavaScriptSdk } from '../clients.mjs';
import { recorded } from '../world.mjs';

const channel = 'filtered';

function publish(world, history, word) {
  const number = history.writes.length;
  const write = { data: `${word} ${number}` };
  history.writes.push(write);
  return recorded(write, () => new JavaScriptSdk(world, number).publish(channel, write.data));
}

export const filters = {
  name: 'filters',

  async start(world) {
    const history = { writes: [], received: [] };
    const record = ({ event, data }) => event === 'gap' || history.received.push(data);
    const stream = new HttpStream(`/subscribe/${channel}`, () => world.pick(world.nodes), record);
    world.every(3000, async () => stream.reconnect());
    world.every(1000, (number) => publish(world, history, number % 3 === 0 ? 'forbidden' : 'stamp'), 2);
    return history;
  },

  async observe(world, history) {
    if (history.received.length === 0) await publish(world, history, 'stamp');
  },

  *check({ writes, received }) {
    if (received.length === 0) yield ['no events', 'the reader has received nothing'];
    const unfiltered = received.find((data) => !/^stamp \d+ @\d+$/.test(data));
    if (unfiltered) yield ['not filtered once', `the reader received "${unfiltered}"`];
    for (const { data, acknowledged, error } of writes) {
      if (data.startsWith('forbidden') && acknowledged) yield ['not rejected', `"${data}" was acknowledged`];
      if (data.startsWith('stamp') && error?.startsWith('Refused')) yield ['rejected', `"${data}" got ${error}`];
    }
  },
};
