// Laravel's pages on a node and on clusters with each transport: public channels alone, private ones, and who is in a
// room. SSE_ECHO names a build of Laravel Echo that has the connector `mercure`; else pages ask as that one does.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { startCluster } from '../../harness/cluster.mjs';
import { hubConfig } from '../../harness/mercure.mjs';
import { Application } from '../../harness/mercure_laravel.mjs';
import { delayListsUntilReplicated } from '../../harness/mercure_pages.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

after(() => browsers.chromium.quit());

const uuids = ['tenant', 'project', 'room', 'part'].map((what, i) => `${what}.5f0c0b7e-8f6f-4a43-9d0c-3c2a1b7e4d0${i}`);
const rooms = ['room.1', uuids.join('.'), 'комната для переговоров'];

/** By name: the nodes of a hub. */
const hubs = {
  'a node at a port of its own, as in development': {
    nodes: async (stage, config, application) => {
      application.apart = true;
      return [await stage.node({ ...config, http: { cors: { enabled: true, origins: [application.url] } } })];
    },
  },
};
for (const transport of selectTransports()) {
  hubs[`${transport.clustered ? 'three nodes' : 'a node'} with ${transport.name}`] = {
    skip: transport.skip,
    nodes: async (stage, config) => (await startCluster(stage, transport, { config })).nodes,
  };
}

/** In a page: joins the channels, and notes in `seen` what each of them tells. */
function join(host, guarded) {
  const echo = new globalThis.Echo({ broadcaster: 'mercure', host });
  const seen = (globalThis.seen = {});
  const note = (channel, what) => (value) => (seen[channel] ??= []).push(`${what} ${value.text ?? value.user_id}`);
  const listen = (name, channel) => channel.listen('.Told', note(name, 'told'));
  listen('news', echo.channel('news'));
  if (guarded.length) listen('orders', echo.private('orders'));
  for (const room of guarded) {
    const here = (all) => (seen[room] = [`here ${all.map((each) => each.user_id).toSorted()}`]);
    const channel = listen(room, echo.join(room));
    channel.here(here).joining(note(room, 'joining')).leaving(note(room, 'leaving'));
  }
}

for (const [name, { nodes, skip }] of Object.entries(hubs)) {
  scenario(
    `Laravel's pages on ${name}: public and private events, and rooms with names of any script`,
    async (stage) => {
      const config = hubConfig({ mercure: { subscriptions: true, anonymous: false } });
      const application = await Application.start(stage);
      application.nodes = await nodes(stage, config, application);
      const enter = async (user, guarded, memberCount) => {
        const page = await browsers.chromium.page();
        stage.defer(() => page.isClosed() || page.close());
        await page.goto(`${application.url}/page/${user}`);
        await delayListsUntilReplicated(page, application.nodes, memberCount);
        await page.evaluate(join, application.hub, guarded);
        return page;
      };
      const sees = async (page, expected) => {
        const seen = () => page.evaluate(() => globalThis.seen);
        const same = async () => assert.deepEqual(await seen(), expected) ?? true;
        await until('the page sees it', () => same().catch(() => false), 15000).catch(same);
      };
      const inRooms = (...what) => Object.fromEntries(rooms.map((room) => [room, what]));
      const visitor = await enter('visitor', [], 0);
      // The pages share their cookies, so each must have subscribed before the next one logs in.
      const streams = () => Promise.all(application.nodes.map((node) => node.metric('sse_stream_subscribers')));
      await until('the visitor has subscribed', async () => (await streams()).includes(1), 15000);
      const ann = await enter('ann', rooms, 1);
      await sees(ann, inRooms('here ann'));
      const bob = await enter('bob', rooms, 2);
      await sees(bob, inRooms('here ann,bob'));
      await sees(ann, inRooms('here ann', 'joining bob'));
      for (const channel of ['news', 'private-orders', ...rooms.map((room) => `presence-${room}`)]) {
        const answer = await application.broadcast(channel, { text: 'hello' });
        assert.equal(answer.status, 200, answer.body);
      }
      const told = { news: ['told hello'], orders: ['told hello'] };
      await sees(bob, { ...inRooms('here ann,bob', 'told hello'), ...told });
      // The relay does not order the events of different nodes, so Bob's departure could overtake the broadcasts.
      await sees(ann, { ...inRooms('here ann', 'joining bob', 'told hello'), ...told });
      await bob.close();
      await sees(ann, { ...inRooms('here ann', 'joining bob', 'told hello', 'leaving bob'), ...told });
      await sees(visitor, { news: ['told hello'] });
    },
    { seconds: 90, skip },
  );
}
