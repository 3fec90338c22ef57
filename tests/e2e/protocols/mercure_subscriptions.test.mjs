// Who is subscribed to a Mercure hub: the list, and the updates that tell of it.
import assert from 'node:assert/strict';
import { call } from '../../harness/http.mjs';
import {
  accessToken,
  hub,
  hubConfig,
  hubNodes,
  legacyToken,
  listen,
  post,
  signed,
  withToken,
} from '../../harness/mercure.mjs';
import { released } from '../../harness/released.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const config = hubConfig({ mercure: { subscriptions: true } });
const base = `${hub}/subscriptions`;
const every = legacyToken([], ['*']);
const room = 'https://example.com/rooms/1';
const query = (matcher) => String(new URLSearchParams(matcher));
/** All subscriptions to a topic by its name, and a right on what tells of them. */
const pattern = `${base}/exact/:match/:subscriber`;
const watched = [{ match: pattern, match_type: 'urlpattern' }];
const list = async (node, path = base, token = every) => call(node, 'GET', path, { headers: withToken(token) });

scenario('subscriptions are listed on every node, by matcher and by subscriber', async (stage) => {
  const nodes = await hubNodes(stage, 2, config);
  const token = accessToken(nodes[0], { subscribe: [room] });
  await listen(stage, nodes[0], query({ match: room }), { token });
  await listen(stage, nodes[1], query({ match_urlpattern: 'https://example.com/rooms/:id' }));
  const path = `${base}/exact/${encodeURIComponent(room)}`;
  for (const node of nodes) {
    await until('both are listed', async () => (await list(node)).json().subscriptions.length === 2);
    const answer = await list(node, path);
    const { id, type, subscriptions } = answer.json();
    assert.deepEqual([id, type, subscriptions.length], [path, 'subscriptions', 1]);
    const [{ subscriber, ...one }] = subscriptions;
    assert.match(subscriber, /^urn:uuid:/);
    const own = `${path}/${encodeURIComponent(subscriber)}`;
    assert.deepEqual(one, { id: own, type: 'subscription', match_type: 'exact', match: room, active: true });
    assert.deepEqual((await list(node, own)).json(), subscriptions[0]);
    assert.match(answer.headers.link, /rel="mercure"; last-event-id="\d+-[0-9a-v]{8}"/);
  }
  assert.equal((await list(nodes[0], `${path}/urn%3Auuid%3Anobody`)).status, 404);
  assert.equal((await list(nodes[0], base, token)).status, 403);
});

scenario('every matcher is checked, also beside *', async (stage) => {
  const node = await stage.node(config);
  const status = async (text) => (await call(node, 'HEAD', `${hub}?match=*&match=${text}`)).status;
  assert.equal(await status('a'), 200);
  assert.equal(await status('x'.repeat(257)), 400);
});

scenario('private updates announce subscriptions, with the payload of the token', async (stage) => {
  const nodes = await hubNodes(stage, 2, config);
  const watching = query({ match_urlpattern: pattern });
  const watcher = await listen(stage, nodes[1], watching, { token: accessToken(nodes[1], { subscribe: watched }) });
  const stranger = await listen(stage, nodes[1], watching);
  const detail = {
    type: 'https://mercure.rocks/authorization-detail',
    actions: ['subscribe'],
    topics: [{ match: room }],
    payload: { name: 'Ann' },
  };
  const token = accessToken(nodes[0], { authorization_details: [detail] });
  const reader = await listen(stage, nodes[0], query({ match: room }), { token });
  const { event, data } = await watcher.next();
  const here = JSON.parse(data);
  assert.deepEqual([event, here.match, here.active, here.payload], ['mercure', room, true, { name: 'Ann' }]);
  reader.close();
  const gone = JSON.parse((await watcher.next()).data);
  assert.deepEqual(gone, { ...here, active: false });
  assert.deepEqual(stranger.datas, []);
});

scenario('members of a room with a long name are listed and announced to authorized subscribers', async (stage) => {
  const nodes = await hubNodes(stage, 2, config);
  const about = (topic) => `${base}/:match_type/${encodeURIComponent(topic)}{/:subscriber}?`;
  const long = [1, 2].map((i) => `https://example.com/${'комната-'.repeat(13)}${i}`);
  const watch = (matcher, match) => {
    const topics = [{ match, match_type: 'urlpattern' }];
    return listen(stage, nodes[1], query(matcher), { token: accessToken(nodes[1], { subscribe: topics }) });
  };
  const every = `${base}/:match_type/:match/:subscriber`;
  const watchers = await Promise.all([
    watch({ match_urlpattern: about(long[0]) }, about(long[0])),
    watch({ match_urlpattern: about(long[0]) }, every),
    watch({ match_urlpattern: every }, about(long[0])),
  ]);
  for (const topic of long) {
    const reader = await listen(stage, nodes[0], query({ match: topic }));
    const path = `${base}/exact/${encodeURIComponent(topic)}`;
    const token = accessToken(nodes[1], { subscribe: [{ match: about(topic), match_type: 'urlpattern' }] });
    const answer = await list(nodes[1], path, token);
    assert.deepEqual(
      answer.json().subscriptions.map(({ match }) => match),
      [topic],
    );
    reader.close();
  }
  const none = await list(
    nodes[1],
    `${base}/exact/${encodeURIComponent(long[1])}`,
    accessToken(nodes[1], {
      subscribe: [{ match: about(long[0]), match_type: 'urlpattern' }],
    }),
  );
  assert.equal(none.status, 403);
  for (const watcher of watchers) {
    const told = (await watcher.take(2)).map((data) => JSON.parse(data));
    assert.deepEqual(
      told.map(({ match, active }) => [match, active]),
      [
        [long[0], true],
        [long[0], false],
      ],
    );
  }
});

released(
  'a room with a long name works in a cluster with two versions',
  async (stage, old) => {
    const [now, before] = await hubNodes(stage, 2, config, old.options);
    const topic = `https://example.com/${'комната-'.repeat(13)}`;
    const readers = [];
    for (const node of [now, before])
      readers.push(await listen(stage, node, query({ match: topic }), { token: every }));
    for (const node of [now, before]) {
      const both = async () => (await list(node)).json().subscriptions.length === 2;
      await until('both are listed', both);
    }
    const answer = await post(now, legacyToken(['*'], []), [
      ['topic', topic],
      ['data', 'hello'],
    ]);
    assert.equal(answer.status, 200);
    for (const reader of readers) assert.deepEqual(await reader.take(1), ['hello']);
    const { cluster } = await before.status();
    assert.deepEqual(
      cluster.nodes.filter(({ address }) => address).map(({ link }) => link),
      ['connected'],
    );
  },
  { only: (release) => release.has('protocol-mercure') },
);

scenario('the longest payload that a token can hold is reported', async (stage) => {
  const node = await stage.node(config);
  const payload = { name: 'x'.repeat(5000) };
  await listen(stage, node, 'topic=room', { token: signed({ mercure: { subscribe: [], payload } }) });
  const [subscription] = (await list(node)).json().subscriptions;
  assert.deepEqual(subscription.payload, payload);
});

scenario('a subscriber finds itself in the list on every node', async (stage) => {
  const nodes = await hubNodes(stage, 3, config);
  for (let i = 0; i < 60; i += 1) {
    const topic = `${room}/${i}`;
    await listen(stage, nodes[i % 3], query({ match: topic }));
    const path = `${base}/exact/${encodeURIComponent(topic)}`;
    const isListed = async () => (await list(nodes[(i + 1) % 3], path)).json().subscriptions.length > 0;
    await until('it is listed', isListed);
  }
});

/** The states of the next `count` subscriptions that `watcher` is told of. */
const told = async (watcher, count) => {
  const states = [];
  for (let i = 0; i < count; i += 1) states.push(JSON.parse((await watcher.next(20000)).data).active);
  return states;
};

scenario(
  'a member that reconnects at once never leaves, after a move, a new token or a node restart',
  async (stage) => {
    const nodes = await hubNodes(stage, 3, config);
    const watcher = await listen(stage, nodes[0], query({ match_urlpattern: pattern }), {
      token: accessToken(nodes[0], { subscribe: watched }),
    });
    const come = (node) => {
      const token = accessToken(node, { subscribe: [room] });
      return listen(stage, node, query({ match: room }), { token });
    };
    const first = await come(nodes[1]);
    first.close();
    await come(nodes[2]);
    assert.deepEqual(await told(watcher, 3), [true, true, false]);
    nodes[2].program.signal('SIGTERM');
    await nodes[2].program.exited;
    await come(nodes[1]);
    assert.deepEqual(await told(watcher, 2), [true, false]);
  },
  { seconds: 60 },
);
