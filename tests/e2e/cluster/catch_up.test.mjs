// After a crash, partition or outage, a node fetches missing events from its peers. Gaps cover only lost events.
import assert from 'node:assert/strict';
import { call, publish, publishAll } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { released } from '../../harness/released.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { hosts } from '../../harness/syncs.mjs';
import { patience, pause, until } from '../../harness/wait.mjs';

const soon = 3000 * patience;
const short = { history: { max_events: 5 }, stream: { backlog_events: 5 } };
const upTo = (count) => Array.from({ length: count }, (_, i) => i + 1);
const gapsOf = (reader) => reader.events.filter(({ event }) => event === 'gap').map(({ data }) => JSON.parse(data));
const shown = (reader) => reader.events.map(({ event, data }) => (event ? `gap ${JSON.parse(data).channel}` : data));

/** `count` linked nodes. The last one reaches the first by the proxy `way`. `options` are those of each node. */
async function cluster(stage, count, config = {}, options = []) {
  const ports = [];
  while (ports.length < count) ports.push(await freePort());
  const way = await Proxy.to({ port: ports[0] });
  stage.defer(() => way.close());
  const nodes = ports.map((port, i) => {
    const known = i === count - 1 ? [way.port, ...ports.slice(1)] : ports;
    return stage.prepare({ ...config, node: { name: 'abc'[i] }, http: { port }, hosts: hosts(...known) }, options[i]);
  });
  await Promise.all(nodes.map((node) => node.start()));
  await linked(nodes);
  return { nodes, way };
}

/** Publishes 1 to 20 to `channel`, and waits until the node has dropped all but five. */
async function overflow(node, channel) {
  await publishAll(node, `/publish/${channel}`, upTo(20));
  const kept = async () => (await call(node, 'GET', `/channels/${encodeURIComponent(channel)}`)).json().events;
  await until('history is full', async () => (await kept()) === 5, 30000);
}

for (const [how, part] of [
  ['is closed', (way) => way.cut()],
  ['carries nothing', (way) => way.hold()],
]) {
  scenario(`events arrive via a third node while the direct link ${how}`, async (stage) => {
    const { nodes, way } = await cluster(stage, 3);
    const reader = await stage.subscribe(nodes[2], '/subscribe/c');
    part(way);
    for (const data of upTo(5)) {
      await publish(nodes[0], '/publish/c', { data });
      assert.equal((await reader.next(soon)).data, String(data));
    }
    way.cut();
    way.restore();
    await linked(nodes);
    await publish(nodes[0], '/publish/c', { data: 6 });
    await reader.next();
    assert.deepEqual(shown(reader), upTo(6).map(String));
  });

  scenario(`after a crash only the missing events are copied, if the link ${how}`, async (stage) => {
    const { nodes, way } = await cluster(stage, 3);
    const [a, b, c] = nodes;
    await publishAll(b, '/publish/other', upTo(100));
    await until('c has those', async () => (await c.metric('sse_cluster_events_total')) === 100);
    const reader = await stage.subscribe(c, '/subscribe/c');
    await c.program.freeze();
    part(way);
    await publishAll(a, '/publish/c', [1, 2, 3]);
    await until('b has them', async () => (await b.metric('sse_cluster_events_total')) === 3);
    await a.kill();
    c.program.signal('SIGCONT');
    assert.deepEqual(await reader.take(3, soon), ['1', '2', '3']);
    assert.equal(await c.metric('sse_relay_events_received_total'), 103);
  });
}

scenario(
  'after an outage that is longer than the history, only the channel that has lost events has a gap',
  async (stage) => {
    const { nodes, way } = await cluster(stage, 2, short);
    const [a, b] = nodes;
    const open = (query) => stage.subscribe(b, `/subscribe?${query}`);
    const [quiet, both, pattern] = await Promise.all(
      ['channel=quiet', 'channel=quiet&channel=busy', 'channel=quiet&match=bu*'].map(open),
    );
    const before = quiet.blocks[0].id;
    way.cut();
    await publish(a, '/publish/quiet', { data: 0 });
    await overflow(a, 'busy');
    way.restore();
    await until('the last event', () => both.datas.includes('20') && pattern.datas.includes('20'), 15000);
    const kept = ['16', '17', '18', '19', '20'];
    assert.deepEqual(shown(quiet), ['0']);
    assert.deepEqual(shown(both), ['gap busy', '0', ...kept]);
    assert.deepEqual(shown(pattern), ['gap bu*', '0', ...kept]);
    assert.equal(gapsOf(both)[0].reason, 'peer-hole');

    const back = await stage.subscribe(b, '/subscribe/quiet', { lastEventId: before });
    assert.equal((await back.next()).data, '0');
    assert.equal(await b.metric('sse_cluster_holes_total'), 1);

    // What was gone before a node started is no loss of that node, and must not raise the alert.
    await b.restart();
    await until('b has copied the history', async () => (await b.metric('sse_cluster_events_total')) === 6);
    for (const name of ['sse_cluster_holes_total', 'sse_relay_holes_total']) assert.equal(await b.metric(name), 0);
  },
  { seconds: 70 },
);

scenario('a restarted node reports later losses to a client that resumes from a custom ID', async (stage) => {
  const { nodes } = await cluster(stage, 2, short);
  const [a, b] = nodes;
  await b.stop();
  await overflow(a, 'before');
  await publish(a, '/publish/orders', { data: 0, id: 'order:5' });
  const age = async () => (await call(a, 'GET', '/channels/orders')).json().newest_seconds_ago;
  await until('it is older than what follows', async () => (await age()) > 0.1);
  await overflow(a, 'after');
  await b.start();
  const path = '/subscribe?channel=orders&channel=before&channel=after';
  const reader = await stage.subscribe(b, path, { lastEventId: 'order:5' });
  await until('the last event', () => reader.datas.includes('20'));
  assert.deepEqual(shown(reader), ['gap after', '16', '17', '18', '19', '20']);
});

scenario('late history is hidden from live streams, and causes a gap for resumed ones', async (stage) => {
  const ports = [await freePort(), await freePort()];
  const a = await stage.node({ node: { name: 'a' }, http: { port: ports[0] }, hosts: hosts(ports[1]) });
  await publishAll(a, '/publish/c', ['old 1', 'old 2']);
  // The events must appear older than b. Their reported ages omit the time on the link, which a stall prolongs.
  await pause(3000);
  const way = await Proxy.to(a);
  stage.defer(() => way.close());
  way.cut();
  const alone = { cluster: { start_timeout: '100ms' } };
  const b = await stage.node({ ...alone, node: { name: 'b' }, http: { port: ports[1] }, hosts: hosts(way.port) });
  const live = await stage.subscribe(b, '/subscribe/c');
  const resumed = await stage.subscribe(b, '/subscribe?channel=c&channel=d', { lastEventId: live.blocks[0].id });
  await publish(a, '/publish/c', { data: 'new' });
  way.restore();
  await until('the new event', () => [live, resumed].every(({ datas }) => datas.includes('"new"')), 15000);
  assert.deepEqual(shown(live), ['"new"']);
  assert.deepEqual(shown(resumed), ['gap c', '"new"']);
  const all = await stage.subscribe(b, '/subscribe/c?last_event_id=earliest');
  assert.deepEqual(await all.take(3), ['"old 1"', '"old 2"', '"new"']);
});

for (const [who, versions] of [
  ['a fresh node copies from a released one', (release) => [release.options]],
  ['a fresh released node copies from one of today', (release) => [undefined, release.options]],
]) {
  released(
    `${who}, and sends a gap only where events are lost`,
    async (stage, release) => {
      const { nodes } = await cluster(stage, 2, short, versions(release));
      const [a, b] = nodes;
      const id = await publish(a, '/publish/quiet', { data: -1 });
      await b.stop();
      await publish(a, '/publish/quiet', { data: 0 });
      await overflow(a, 'busy');
      await b.start();
      const reader = await stage.subscribe(b, '/subscribe?channel=quiet&channel=busy', { lastEventId: id });
      await until('the last event', () => reader.datas.includes('20'));
      assert.deepEqual(shown(reader).sort(), ['0', '16', '17', '18', '19', '20', 'gap busy']);
    },
    { seconds: 70 },
  );
}

released('a released node that serves does not copy everything from one that has restarted', async (stage, release) => {
  const { nodes } = await cluster(stage, 2, {}, [release.options]);
  const [a, b] = nodes;
  await publishAll(a, '/publish/c', upTo(50));
  const reader = await stage.subscribe(a, '/subscribe/c');
  await b.restart();
  await linked(nodes);
  await publish(b, '/publish/c', { data: 51 });
  assert.equal((await reader.next()).data, '51');
  assert.equal(await a.metric('sse_relay_events_received_total'), 1);
});

for (const [who, versions] of [
  ['from a released node', (release) => [undefined, release.options]],
  ['to a released node', (release) => [undefined, undefined, release.options]],
]) {
  released(
    `a crashed node's events that only one peer has are forwarded ${who}`,
    async (stage, release) => {
      const { nodes, way } = await cluster(stage, 3, {}, versions(release));
      const [a, b, c] = nodes;
      const reader = await stage.subscribe(c, '/subscribe/c');
      await publish(a, '/publish/c', { data: 1 });
      await reader.next();
      way.cut();
      await publishAll(a, '/publish/c', [2, 3]);
      await until('b has them', async () => (await b.metric('sse_cluster_events_total')) === 3);
      await a.kill();
      assert.deepEqual(await reader.take(2, 40000), ['2', '3']);
    },
    // Each takes 15 s, and only the later release knows this cure.
    { seconds: 70, only: (release) => release.hasStored },
  );
}
