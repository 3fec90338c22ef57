// Durable Streams where many things happen at once: nodes die under the official client, and requests compete.
import assert from 'node:assert/strict';
import { DurableStream, IdempotentProducer, createFetchWithBackoff, stream } from '@durable-streams/client';
import { startWithCutOff } from '../../harness/cut_off.mjs';
import { range } from '../../harness/disk.mjs';
import { ask, balancer, contentOf, durable, everywhere, expect, forkOf } from '../../harness/durable.mjs';
import { offsetOf } from '../../harness/durable.mjs';
import { readAll, shown } from '../../harness/runs.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { missing as noNginx } from '../../harness/fronts.mjs';
import { sendUntilRead } from '../../harness/metrics.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { pause, until } from '../../harness/wait.mjs';

const backoff = { initialDelay: 20, maxDelay: 200, multiplier: 1.3 };

/** Reads by the official client to the end. Where a read breaks in the middle, it goes on at its offset. */
function follow(url, live, signal) {
  const reader = { items: [], offset: '-1' };
  const read = async () => {
    const response = await stream({ url, live, signal, offset: reader.offset, backoffOptions: backoff });
    response.subscribeJson(({ items, offset, streamClosed }) => {
      reader.items.push(...items);
      Object.assign(reader, { offset, closed: streamClosed });
    });
    await response.closed;
    await pause(20); // `closed` comes before the last items
  };
  const broken = (error) => (reader.error = error);
  (async () => {
    while (!reader.closed && !signal.aborted) await read().catch(broken);
  })();
  return reader;
}

everywhere(
  'the official client sees no loss or duplicate while nodes are killed',
  async (stage, nodes) => {
    const url = `http://127.0.0.1:${(await balancer(stage, nodes)).port}/v1/stream/s`;
    const over = new AbortController();
    const { signal } = over;
    stage.defer(() => over.abort());
    const handle = await DurableStream.create({ url, contentType: 'application/json' });
    const readers = ['sse', 'sse', 'sse', 'long-poll', 'long-poll'].map((live) => follow(url, live, signal));
    // A producer repeats a request only if its `fetch` does. It has to see a 409 itself.
    const again = createFetchWithBackoff(fetch, backoff);
    const patient = (...request) =>
      again(...request).catch(({ status = 500, headers }) => new Response('', { status, headers }));
    const errors = [];
    const options = { signal, fetch: patient, lingerMs: 0, maxBatchBytes: 1, onError: (error) => errors.push(error) };
    const producers = ['p', 'q'].map((name) => new IdempotentProducer(handle, name, options));
    let [count, writes] = [0, true];
    const writing = (async () => {
      for (; writes && !signal.aborted; await pause(5)) {
        if (producers.some((each) => each.inFlightCount > 3)) continue;
        count += 1;
        producers.forEach((each, by) => each.append(JSON.stringify({ by, n: count })));
      }
    })();
    const more = (least = count * 2 + 20) =>
      until('all readers go on', () => readers.every(({ items }) => items.length > least), 20000);
    for (const node of nodes) {
      await more();
      await node.kill();
      await node.start();
    }
    await more();
    writes = false;
    await writing;
    await Promise.all(producers.map((each) => each.flush()));
    await producers[0].close();
    await until('all readers have the end', () => readers.every((reader) => reader.closed));
    assert.deepEqual(errors, []);
    const all = await (await stream({ url, live: false })).json();
    for (const by of [0, 1])
      assert.deepEqual(
        all.filter((item) => item.by === by).map(({ n }) => n),
        range(1, count),
      );
    for (const reader of readers) assert.deepEqual(reader.items, all);
  },
  { where: { persistent: true }, skip: noNginx, seconds: 90 },
);

everywhere(
  'concurrent appends to one stream are stored once and in one order, and no writer starves',
  async (stage, nodes) => {
    await expect(201, nodes[0], 'PUT', 's');
    const readers = [];
    for (const node of nodes)
      readers.push(await stage.subscribe(node, '/v1/stream/s?offset=-1&live=sse', { raw: true }));
    const taken = [];
    const counts = Array(18).fill(0);
    await Promise.all(
      counts.map(async (_, writer) => {
        while (taken.length < 360) {
          const body = `${writer}.${(counts[writer] += 1)} `;
          taken.push([offsetOf(await expect(204, nodes[writer % 3], 'POST', 's', body)), body]);
        }
      }),
    );
    assert.ok(Math.min(...counts) >= 4, `appends of each writer, of 20 on average: ${counts}`);
    const expected = taken.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, body]) => body);
    for (const node of nodes) assert.equal(await contentOf(node, 's'), expected.join(''));
    for (const reader of readers) {
      const datas = () => reader.events.filter(({ event }) => event === 'data').map(({ data }) => data);
      await until('a reader has all', () => datas().length >= expected.length);
      assert.deepEqual(datas(), expected);
    }
  },
);

const statuses = (answers) => answers.map(({ status }) => status).sort();

everywhere('only one of several concurrent creations or deletions takes effect', async (stage, nodes) => {
  const all = (method, body) => Promise.all([...nodes, ...nodes].map((node, i) => ask(node, method, 's', body?.(i))));
  for (const round of range(1, 12)) {
    const made = await all('PUT', (i) => `${round}.${i}`);
    assert.deepEqual(statuses(made), [200, 200, 200, 200, 200, 201]);
    const first = `${round}.${made.findIndex(({ status }) => status === 201)}`;
    for (const node of nodes) assert.equal(await contentOf(node, 's'), first);
    assert.deepEqual(statuses(await all('DELETE')), [204, 404, 404, 404, 404, 404]);
  }
});

everywhere('a stream is created, written and deleted on all nodes at once, and they agree', async (stage, nodes) => {
  for (const round of range(1, 25)) {
    const [a, b, c] = [0, 1, 2].map((i) => nodes[(round + i) % 3]);
    await ask(a, 'PUT', 's', 'old');
    const [gone, added, made] = await Promise.all([
      ask(a, 'DELETE', 's'),
      ask(b, 'POST', 's', '+'),
      pause(round % 5).then(() => ask(c, 'PUT', 's', 'new')),
    ]);
    assert.equal(gone.status, 204);
    const kept = added.status === 204 && offsetOf(added) > offsetOf(made);
    for (const node of nodes) {
      const { status, body } = await ask(node, 'GET', 's');
      assert.deepEqual(status === 200 ? body : status, made.status === 201 ? `new${kept ? '+' : ''}` : 404);
    }
  }
});

everywhere(
  'a fork that is created while its source is deleted is complete, or is rejected',
  async (stage, [a, b, c]) => {
    for (const round of range(1, 20)) {
      await expect(201, a, 'PUT', `s${round}`, 'source');
      const [fork] = await Promise.all([
        ask(b, 'PUT', `f${round}`, '+', forkOf(`s${round}`)),
        pause(round % 10).then(() => expect(204, c, 'DELETE', `s${round}`)),
      ]);
      if (fork.status === 201) assert.equal(await contentOf(a, `f${round}`), 'source+');
      else await expect(404, a, 'GET', `f${round}`);
    }
  },
);

everywhere(
  'reads on one node keep a stream with a TTL alive on all',
  async (stage, [a, b, c]) => {
    await expect(201, a, 'PUT', 's', 'x', { 'stream-ttl': 4 });
    for (const begun = Date.now(); Date.now() - begun < 5000; await pause(200)) await expect(200, b, 'GET', 's');
    await expect(200, c, 'HEAD', 's');
    await until('it expires', async () => (await ask(c, 'HEAD', 's')).status === 404);
    for (const node of [a, b]) await expect(404, node, 'GET', 's');
  },
  { where: { hasServer: true } },
);

/** Two nodes. The second one reaches the log by `way`. */
async function nearAndFar(stage, transport) {
  const { nodes, proxy } = await startWithCutOff(stage, transport, {
    config: durable(),
    serverSettings: { redis: [] },
  });
  return { near: nodes[0], far: nodes[1], way: proxy };
}

for (const transport of selectTransports({ hasServer: true })) {
  const { skip } = transport;

  scenario(
    `${transport.name}: a lagging node returns all data that was stored before the request`,
    async (stage) => {
      const { near, far, way } = await nearAndFar(stage, transport);
      for (const [name, others] of [
        ['first', 0],
        ['later', 1000],
      ]) {
        const release = way.delay();
        const body = '{"channel":"other","data":1}\n'.repeat(others);
        if (others) await call(near, 'POST', '/publish', { body, headers: ndjson });
        await expect(201, near, 'PUT', name, 'x');
        const { response: read } = await sendUntilRead(far, () => contentOf(far, name));
        release();
        assert.equal(await read, 'x');
      }
    },
    { skip },
  );

  scenario(
    `${transport.name}: a node with high latency to a busy log serves reads`,
    async (stage) => {
      const { near, far, way } = await nearAndFar(stage, transport);
      await expect(201, near, 'PUT', 's');
      let busy = true;
      stage.defer(() => (busy = false));
      const body = '{"channel":"other","data":1}\n'.repeat(300);
      // Whenever the far node hears of the log, that has more than a page of new events.
      const load = (async () => {
        for (; busy; await pause(10)) {
          const release = way.delay();
          await call(near, 'POST', '/publish', { body, headers: ndjson });
          release();
        }
      })();
      for (const n of range(1, 3)) {
        const pages = await far.metric('sse_log_pages_total');
        await expect(204, near, 'POST', 's', 'x');
        assert.equal(await contentOf(far, 's'), 'x'.repeat(n));
        assert.equal(await far.metric('sse_log_pages_total'), pages + 1, 'a read asks the log once');
      }
      busy = false;
      await load;
    },
    { skip },
  );

  scenario(
    `${transport.name}: a node with high latency to the log can append to a busy stream`,
    async (stage) => {
      const { near, far, way } = await nearAndFar(stage, transport);
      await expect(201, near, 'PUT', 's');
      let [busy, count] = [true, 0];
      stage.defer(() => (busy = false));
      const writers = range(1, 8).map(async () => {
        for (; busy; count += 1) await expect(204, near, 'POST', 's', 'n');
      });
      // The log's answers take 30 ms, and what the far node sends on them arrives before it hears more.
      const delays = (async () => {
        while (busy)
          await pause(30)
            .then(way.delay())
            .then(() => pause(0));
      })();
      for (const name of ['a', 'b', 'c']) await expect(204, far, 'POST', 's', name);
      busy = false;
      await Promise.all([...writers, delays]);
      const content = await contentOf(far, 's');
      assert.deepEqual([content.replaceAll('n', ''), content.length], ['abc', count + 3]);
      await expect(204, near, 'POST', 's', '', { 'stream-closed': 'true' });
      await far.restart();
      assert.equal(await contentOf(far, 's'), content);
      assert.equal(shown(await readAll(stage, far, '/subscribe/s')).join(''), `${content}[done]`);
    },
    { skip, seconds: 60 },
  );
}
