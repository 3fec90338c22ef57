// stream.rebalance with real timers. The scenarios mostly wait, so they run at the same time. The unit tests of the
// rule simulate hours with various load balancers.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { onEachTransport } from '../../harness/cluster.mjs';
import { documented } from '../../harness/documented.mjs';
import { missing, missingOf } from '../../harness/fronts.mjs';
import { call, json, ndjson, publish, text } from '../../harness/http.mjs';
import { Signer } from '../../harness/jwks.mjs';
import { merge } from '../../harness/node.mjs';
import {
  assertComplete,
  eventSourceHeaders,
  firstMoveMs,
  movedBy,
  publishNumbers,
  rebalancing,
  slowly,
  streamsOf,
  subscribers,
} from '../../harness/rebalancing.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { pause, until } from '../../harness/wait.mjs';

const seconds = 240;
/** With 200 streams on two nodes. */
const bound = 1.1 * 100 + 50;
const roomy = merge(rebalancing, { limits: { connections: 4000 } });

async function reachesBound(stage, [busy, idle]) {
  const all = await subscribers(stage, 200, '/subscribe/news', busy, () => idle);
  const numbers = publishNumbers(stage, idle, 'news');
  await slowly('the busy node is within its bound', async () => (await streamsOf(busy)) <= bound, 90_000);
  await pause(6000); // With the next load report, the last moves are over.
  await assertComplete(all, await numbers.stop());
  await until('all have arrived', async () => (await streamsOf(idle)) === (await movedBy(busy)));
  const moved = await movedBy(busy);
  assert.ok(moved >= 200 - bound && moved <= 200 - bound + 12, `${moved} streams were moved`);
  assert.equal(await movedBy(idle), 0);
}

async function movesBehind(proxy, stage) {
  const [busy, late] = await stage.pair(roomy);
  await late.stop();
  const front = await documented(stage, proxy, [busy, late]);
  await slowly('the proxy has noticed', async () => (await call(front, 'GET', '/readyz')).status === 200);
  const all = await subscribers(stage, 200, '/subscribe/news', front.plain);
  const numbers = publishNumbers(stage, busy, 'news');
  await late.start();
  await slowly('the new node has streams', async () => (await streamsOf(late)) >= 10, 90_000);
  await assertComplete(all, await numbers.stop());
}

const library = { 'user-agent': 'an unknown library' };
const groups = {
  presence: { channels: ['room'] },
  channels: [
    { match: 'typing/*', history: { max_events: 0 } },
    { match: 'price/*', latest: true },
  ],
};

describe('rebalancing', { concurrency: true }, () => {
  onEachTransport('a busy node moves streams until it is within its bound, and no event is lost', reachesBound, {
    size: 2,
    config: roomy,
    where: { clustered: true },
    seconds,
  });

  scenario('streams move behind the documented nginx', (stage) => movesBehind('nginx', stage), {
    seconds,
    skip: missing,
  });
  scenario('streams move behind the documented Envoy', (stage) => movesBehind('envoy', stage), {
    seconds,
    skip: missingOf('envoy'),
  });

  scenario(
    'only streams whose users would notice nothing are moved',
    async (stage) => {
      const [busy, idle] = await stage.pair(merge(roomy, groups));
      const open = (path, headers = eventSourceHeaders) => stage.subscribe(busy, path, { headers, raw: true });
      await publish(busy, '/publish/price/1', '1', text);
      const runHeaders = { ...text, 'idempotency-key': 'key' };
      const run = await call(busy, 'PUT', '/publish/run?end=pause&writer_timeout=5m', {
        headers: runHeaders,
        body: 'a',
      });
      assert.equal(run.status, 200);
      const kept = {
        'presence with a generated ID': await open('/subscribe/room'),
        'a pattern that includes a channel without history': await open('/subscribe?match=*'),
        'a channel with bursts': await open('/subscribe/bursts'),
        'a generated ID to which events are addressed': await open('/subscribe/direct'),
        'the reader of a run': await open('/subscribe/run'),
        'a client that has no event whose ID it could remember': await open('/subscribe/quiet', library),
      };
      const moved = [await open('/subscribe/quiet'), await open('/subscribe/news', library)];
      moved.push(await open('/subscribe/price/1?latest=true'));
      const watcher = await stage.subscribe(idle, '/subscribe/room?presence=true');
      const [ann] = await subscribers(stage, 1, '/channel/room/client/ann', busy, () => idle);
      const burst = Array.from({ length: 200 }, () => JSON.stringify({ channel: 'bursts', data: 1 })).join('\n');
      for (let i = 0; i < 3; i += 1) await call(busy, 'POST', '/publish', { headers: ndjson, body: burst });
      const [generated] = (await busy.status()).channels.direct;
      await publish(busy, `/channel/direct/client/${generated}`, { data: 1 });
      // The imbalance comes last, so that no stream is moved before it has its reason to stay.
      await subscribers(stage, 300, '/subscribe/typing/1', busy);
      await publish(busy, '/publish/news', 'one', text);

      await slowly('the others are moved', () => moved.every(({ ended }) => ended) && ann.connections === 2, 45_000);
      await pause(6000); // Each stream is examined every five seconds, and a leave is reported after five.
      for (const [what, stream] of Object.entries(kept)) assert.equal(stream.ended, false, what);
      assert.equal(await movedBy(busy), 4);
      assert.deepEqual([moved[0].complete, moved[1].complete], [true, undefined], 'an unknown client sees an error');
      assert.equal(moved[0].blocks.at(-1).event, 'sse-cluster-position');
      assert.deepEqual(
        watcher.events
          .filter(({ event, data }) => event !== 'clients' && JSON.parse(data).client === 'ann')
          .map(({ event }) => event),
        ['client-joined'],
      );
    },
    { seconds },
  );

  scenario(
    'a stream is not moved if its client would reconnect with an outdated token',
    async (stage) => {
      const secret = 'a secret of at least thirty-two bytes';
      const signedIn = { auth: ['jwt', 'open'], jwt: { secret }, cluster: { secret }, 'auth.expiry_warning': '1h' };
      const [busy] = await stage.pair([roomy, groups, signedIn].reduce(merge));
      const token = await (await Signer.make('HS256', undefined, { secret })).token({ sse: { subscribe: ['*'] } }, 600);
      const open = (query = '') =>
        stage.subscribe(busy, `/subscribe/news?access_token=${token}${query}`, { headers: eventSourceHeaders });
      const [renewed, ofBrowserClient, ordinary] = [await open(), await open('&identities=true'), await open()];
      for (const reader of [renewed, ofBrowserClient]) {
        const body = JSON.stringify({ stream: JSON.parse((await reader.next()).data).stream });
        const response = await call(busy, 'POST', '/auth/renew', { body, headers: { ...json, ...bearer(token) } });
        assert.equal(response.status, 204);
      }
      await subscribers(stage, 300, '/subscribe/typing/1', busy);
      await slowly('the others are moved', () => ofBrowserClient.ended && ordinary.ended, 45_000);
      await pause(6000);
      assert.equal(renewed.ended, false);
    },
    { seconds },
  );

  scenario(
    'with sticky sessions, the node stops after one trial and warns',
    async (stage) => {
      const [busy] = await stage.pair(roomy);
      await subscribers(stage, 1200, '/subscribe/news', busy);
      const warning = async () => (await busy.status()).warnings.find(({ id }) => id === 'rebalance-paused');
      await slowly('it pauses', () => busy.metric('sse_cluster_rebalance_pauses_total'), 90_000);
      assert.match((await until('it warns', warning)).text, /sticky sessions/);
      const moved = await movedBy(busy);
      assert.ok(moved >= 200 && moved <= 230, `${moved} streams were moved`);
    },
    { seconds },
  );

  scenario(
    'nothing moves by default, or to a node that is full',
    async (stage) => {
      const [byDefault] = await stage.pair({ limits: roomy.limits });
      const [busy, small] = await stage.pair(roomy, { args: ['--limits.connections', '40'] });
      await subscribers(stage, 38, '/subscribe/news', small);
      await pause(5000); // One load report
      for (const node of [byDefault, busy]) await subscribers(stage, 300, '/subscribe/news', node);
      await busy.logged(/because b has no room for more streams/, firstMoveMs);
      await pause(5000);
      assert.deepEqual([await movedBy(byDefault), await movedBy(busy)], [0, 0]);
    },
    { seconds },
  );
});
