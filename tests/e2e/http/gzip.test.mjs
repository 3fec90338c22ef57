// Streams in gzip. Client libraries, browsers and proxies have their cases in application_cases and proxy_cases.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { describe } from 'node:test';
import { Put } from '../../harness/runs.mjs';
import { dictionary, gzip, gzipConfig, order, packed } from '../../harness/gzip.mjs';
import { call, json, publish, publishAll, text } from '../../harness/http.mjs';
import { Signer } from '../../harness/jwks.mjs';
import { accessToken, hubConfig, listen, post } from '../../harness/mercure.mjs';
import { run } from '../../harness/process.mjs';
import { released } from '../../harness/released.mjs';
import { reload } from '../../harness/reload.mjs';
import { ways } from '../../harness/saved.mjs';
import { scenario } from '../../harness/stage.mjs';
import { unpacked } from '../../harness/stream.mjs';
import { tlsNode } from '../../harness/tls_node.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { stretched, until } from '../../harness/wait.mjs';

const orderText = (n) => JSON.stringify(order(n));

async function subscribe(stage, node, path = '/subscribe/c', { headers, ...options } = {}) {
  const all = { ...gzip, pragma: 'no-cache', ...headers };
  const reader = await stage.subscribe(node, path, { ...options, headers: all });
  assert.equal(reader.headers['content-encoding'], 'gzip');
  return reader;
}

/** Publishes an order and waits for it; the bytes that it took on the wire. */
async function arrives(node, reader, n, channel = 'c') {
  const before = reader.response.socket.bytesRead;
  await publish(node, `/publish/${channel}`, { data: order(n) });
  assert.equal((await reader.next()).data, orderText(n));
  return reader.response.socket.bytesRead - before;
}

async function endsInOrder(reader) {
  await reader.end();
  assert.ok(reader.complete, 'with the right checksum');
}

/** {text, whole}. curl itself takes a stream without a checksum, so it unpacks only with `--compressed`. */
function curl(stage, url, ...flags) {
  const child = spawn('curl', ['-sNk', '--noproxy', '*', '-H', 'Accept-Encoding: gzip', ...flags, url]);
  stage.defer(() => child.kill());
  const body = flags.includes('--compressed') ? child.stdout : unpacked(child.stdout);
  const got = { text: '', whole: () => body.readableEnded && child.exitCode === 0 };
  body.setEncoding('utf8').on('data', (more) => (got.text += more));
  return got;
}

const forms = {
  'with a dictionary': {},
  'without a dictionary': { dictionary: undefined },
  'only stored': { compression_readers: 100 },
};

const wrongFiles = [
  [/cannot be read/, () => '/nowhere/examples.txt'],
  [/at most 4096 bytes, got 4097/, (stage) => dictionary(stage, 'x'.repeat(4097))],
  [/save the file as UTF-8/, (stage) => dictionary(stage, Buffer.from('M\xfcller', 'latin1'))],
  [/save the file as UTF-8/, (stage) => dictionary(stage, Buffer.from('no mark', 'utf16le'))],
];

describe('gzip', { concurrency: 4 }, () => {
  for (const [form, stream] of Object.entries(forms)) {
    scenario(
      `${form}, events arrive at once over each HTTP version, and a drain ends the stream cleanly`,
      async (stage) => {
        const config = gzipConfig(stage, stream);
        const [node, secure] = await Promise.all([stage.node(config), tlsNode(stage, config)]);
        secure.node.tls = { rejectUnauthorized: false };
        const [plain, tls] = [`http://127.0.0.1:${node.port}`, `https://127.0.0.1:${secure.node.port}`];
        const readers = [
          ...['--http1.0', '--http1.1', '--http2-prior-knowledge', '--compressed'].map((flag) => [plain, flag]),
          ...['--http1.1', '--http2'].map((flag) => [tls, flag]),
        ].map(([at, flag]) => curl(stage, `${at}/subscribe/c`, flag));
        const allHave = (part) => until(part.slice(0, 80), () => readers.every((each) => each.text.includes(part)));
        await allHave('retry: ');
        const large = Array.from({ length: 1000 }, (_, n) => order(n)); // more than a stored block holds
        for (const data of [order(1), order(2), large, order(3)]) {
          for (const each of [node, secure.node]) await publish(each, '/publish/c', { data });
          await allHave(`\ndata: ${JSON.stringify(data)}\n\n`);
        }
        const stored = stream.compression_readers ? 4 : 0;
        assert.deepEqual(await packed(node), { stored, compressed: 4 - stored });
        await Promise.all([node.stop(), secure.node.stop()]);
        await until('all end with the right checksum', () => readers.every((each) => each.whole()));
      },
    );
  }

  scenario('only streams of clients that accept gzip are compressed', async (stage) => {
    const node = await stage.node(gzipConfig(stage, {}, { protocol: ['durable'] }));
    const accepts = { 'br, GZIP;q=0.5': 'gzip', 'gzip;q=0': undefined, 'br, zstd': undefined };
    for (const [accepted, coding] of Object.entries(accepts)) {
      const options = { headers: { 'accept-encoding': accepted }, raw: true };
      const { headers } = await stage.subscribe(node, '/subscribe/c', options);
      assert.deepEqual([headers['content-encoding'], headers.vary], [coding, 'Accept-Encoding'], accepted);
    }
    await publish(node, '/publish/c', { data: 1 });
    assert.equal((await call(node, 'GET', '/events?channel=c&last=1', { headers: gzip })).json().events[0].data, '1');
    await call(node, 'PUT', '/v1/stream/d', { headers: json, body: '[1]' });
    const durable = await stage.subscribe(node, '/v1/stream/d?offset=-1&live=sse', { headers: gzip, raw: true });
    assert.deepEqual([durable.status, durable.headers['content-encoding']], [200, undefined]);
  });

  scenario('a client resumes with a gap, and gets heartbeats between events', async (stage) => {
    const node = await stage.node(gzipConfig(stage, { heartbeat: '1s' }, { history: { max_events: 2 } }));
    const ids = await publishAll(
      node,
      '/publish/c',
      Array.from({ length: 100 }, (_, n) => order(n)),
    );
    const resumed = await subscribe(stage, node, '/subscribe/c', { lastEventId: ids.at(-2) });
    assert.equal((await resumed.next()).data, orderText(99));
    const reader = await subscribe(stage, node, '/subscribe/c', { lastEventId: ids[0] });
    assert.equal((await reader.next()).event, 'gap');
    while ((await reader.next()).data !== orderText(99));
    const usual = await arrives(node, reader, 100);
    const blocks = reader.blocks.length;
    await until('a heartbeat', () => reader.blocks.length > blocks);
    assert.ok((await arrives(node, reader, 101)) < usual + 20, 'the dictionary is not sent again');
    await node.stop();
    await endsInOrder(reader);
  });

  scenario('streams of several channels and of patterns mix compressed and stored events', async (stage) => {
    const node = await stage.node(gzipConfig(stage, { compression_readers: 2 }));
    const several = await subscribe(stage, node, '/subscribe?channel=many&channel=few');
    const pattern = await subscribe(stage, node, '/subscribe?match=*');
    await subscribe(stage, node, '/subscribe/many');
    for (const [n, channel] of ['many', 'few', 'many', 'many', 'few'].entries()) {
      await arrives(node, several, n, channel);
      assert.equal((await pattern.next()).data, orderText(n));
    }
    assert.equal((await packed(node)).compressed, 3);
    await node.stop();
    for (const reader of [several, pattern]) await endsInOrder(reader);
  });

  scenario('a stream receives token-expiring, and ends when its token expires', async (stage) => {
    const secret = 'a secret of at least thirty-two bytes';
    const node = await stage.node(gzipConfig(stage, {}, { auth: ['jwt'], jwt: { secret, leeway: '0s' } }));
    const signer = await Signer.make('HS256', undefined, { secret });
    const token = await signer.token({ sub: '7', sse: { subscribe: ['*'] } }, Math.ceil(stretched(3)));
    const reader = await subscribe(stage, node, '/subscribe/c', { headers: bearer(token) });
    assert.equal((await reader.next()).event, 'token-expiring');
    await endsInOrder(reader);
  });

  scenario('a run is read chunk by chunk to its end, also afterwards', async (stage) => {
    const node = await stage.node(gzipConfig(stage));
    const live = await subscribe(stage, node);
    const writer = new Put(stage, node, '/publish/c', text).write('one');
    assert.match((await live.next()).data, /one/);
    await writer.write('two').end();
    const late = await subscribe(stage, node);
    for (const reader of [live, late]) await endsInOrder(reader);
    assert.equal(live.events.at(-1).event, 'end');
    assert.deepEqual(late.datas, live.datas);
  });

  scenario('Mercure streams are compressed too', async (stage) => {
    const node = await stage.node(gzipConfig(stage, {}, hubConfig()));
    const reader = await listen(stage, node, ['t'], { headers: gzip });
    for (const n of [1, 2]) {
      const { body } = await post(node, accessToken(node, { publish: ['t'] }), { topic: 't', data: orderText(n) });
      const { id, data } = await reader.next();
      assert.deepEqual([id, data], [body, orderText(n)]);
    }
    assert.equal((await packed(node)).compressed, 2);
    await node.stop();
    await endsInOrder(reader);
  });

  scenario('a reload changes the dictionary of open streams, and the compression of new ones', async (stage) => {
    const node = await stage.node(gzipConfig(stage, { compression: 'none', dictionary: dictionary(stage, 'other') }));
    const before = await stage.subscribe(node, '/subscribe/c', { headers: gzip, raw: true });
    await reload(node, ({ stream }) => (stream.compression = 'gzip'));
    const reader = await subscribe(stage, node);
    await arrives(node, reader, 1);
    const unfit = await arrives(node, reader, 2);
    await reload(node, ({ stream }) => writeFileSync(stream.dictionary, orderText(0)));
    await arrives(node, reader, 3);
    assert.ok((await arrives(node, reader, 4)) < unfit / 2);
    await reload(node, (config) => (config.stream = {}));
    const after = await stage.subscribe(node, '/subscribe/c', { headers: gzip, raw: true });
    await arrives(node, reader, 5);
    assert.deepEqual(
      [before, after].map(({ headers }) => headers['content-encoding']),
      [undefined, undefined],
    );
    assert.deepEqual(await before.take(5), [1, 2, 3, 4, 5].map(orderText));
    await node.stop();
    await endsInOrder(reader);
  });

  scenario('an invalid dictionary is rejected by check, start and reload', async (stage) => {
    const node = await stage.node(gzipConfig(stage));
    const reader = await subscribe(stage, node);
    for (const [problem, make] of wrongFiles) {
      const told = await reload(node, ({ stream }) => (stream.dictionary = make(stage)));
      assert.match(told(), /reload-refused/);
      await until(`${problem} in the log`, () => problem.test(told()));
      for (const command of ['check', 'start']) {
        const { code, output } = await run([command, '--config', node.file]);
        assert.equal(code, 78, output);
        assert.match(output, new RegExp(`stream.dictionary: .*examples.txt.*${problem.source}`));
      }
    }
    await arrives(node, reader, 1);
    assert.ok((await arrives(node, reader, 2)) < orderText(2).length, 'the old dictionary stays');
  });

  scenario('a dictionary is one comment, however its file was saved', async (stage) => {
    const node = await stage.node(gzipConfig(stage));
    const reader = await subscribe(stage, node);
    for (const [way, save] of Object.entries(ways)) {
      await reload(node, ({ stream }) => writeFileSync(stream.dictionary, save(`${orderText(0)}\n\ndata: no event\n`)));
      await arrives(node, reader, 1);
      const [comment] = reader.events.at(-1).raw.split('\n').slice(-3);
      assert.ok(comment.replace(/ +/g, ' ').endsWith(` data: ${orderText(0)} data: no event `), `${way}: ${comment}`);
    }
  });
});

/** What a client that accepts gzip gets from a node with the defaults. */
async function defaultAnswer(stage, options) {
  const node = await stage.node({}, options);
  const wire = await stage.wire(node);
  await wire.send('GET /subscribe/c HTTP/1.1\r\nHost: h\r\nAccept-Encoding: gzip\r\n\r\n').expect(/retry: /);
  await publish(node, '/publish/c', { data: order(1) });
  await wire.expect(/payment"\}\n\n\r\n/);
  const text = wire.text.replace('Heartbeat-Interval: 25000\r\n', ''); // is new
  return text.replace(/-[0-9a-v]{8}\b/g, '-TAG').replace(/^(Date|retry): .*/gm, '$1');
}

released(
  'by default a client that accepts gzip gets the same head and bytes',
  async (stage, release) => assert.equal(await defaultAnswer(stage), await defaultAnswer(stage, release.options)),
  { only: (release) => release.supports('no-transform') }, // streams had other headers before
);
