// `resumableFetch` behind proxies that buffer, and on slow links.
import assert from 'node:assert/strict';
import { get } from 'node:http';
import { PassThrough } from 'node:stream';
import { describe } from 'node:test';
import { resumableFetch } from '../js/src/fetch/index.mjs';
import { Client } from '../js/src/server/index.mjs';
import { released } from '../../tests/harness/released.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { pause, until } from '../../tests/harness/wait.mjs';
import { serve, urlOf } from './library.mjs';

const options = { seconds: 120 };

/** Each function turns the chunks that a proxy receives into those that it sends. */
const links = {
  direct: (chunks) => chunks,
  async *buffering(chunks) {
    yield Buffer.concat(await chunks.toArray());
  },
  async *blockwise(chunks) {
    let held = Buffer.alloc(0);
    for await (const chunk of chunks) {
      held = Buffer.concat([held, chunk]);
      if (held.length < 4096) continue;
      yield held.subarray(0, -10);
      held = held.subarray(-10);
    }
    yield held;
  },
  async *slow(chunks) {
    for await (const chunk of chunks) {
      for (let start = 0; start < chunk.length; start += 5000) {
        await pause(100);
        yield chunk.subarray(start, start + 5000);
      }
    }
  },
};

/** Starts a response that the page reads through a round-robin proxy, which counts `bytes` and `polls`. */
async function startResponse(stage, nodes, link) {
  const run = { bytes: 0, polls: 0, model: new PassThrough() };
  let requests = 0;
  const proxy = await serve(stage, ({ url, headers }, response) => {
    if (url.includes('wait=')) run.polls += 1;
    const forward = async (upstream) => {
      response.writeHead(upstream.statusCode, upstream.headers);
      for await (const chunk of link(upstream)) {
        run.bytes += chunk.length;
        response.write(chunk);
      }
      response.end();
    };
    const fail = () => response.destroy();
    const target = urlOf(nodes[requests++ % nodes.length]) + url;
    const request = get(target, { headers, agent: false }, (upstream) => forward(upstream).catch(fail));
    request.on('error', fail);
    response.on('close', () => request.destroy());
  });
  const hooks = { writerTimeout: 60, onError() {}, waitUntil: (promise) => (run.finished = promise) };
  const { channel } = await new Client(nodes.map(urlOf)).respond('runs/', run.model, hooks);
  run.fetch = resumableFetch({ node: urlOf(proxy) });
  run.body = (await run.fetch.resume(channel)).body.getReader();
  stage.defer(() => Promise.allSettled([run.body.cancel(), run.model.destroy(), run.finished]));
  run.delivers = async (data, reading = run.body.read()) => {
    run.model.write(`data: ${data}\n\n`);
    assert.ok(Buffer.from((await reading).value).toString() === `data: ${data}\n\n`);
  };
  run.ends = async () => {
    run.model.end();
    assert.ok((await run.body.read()).done);
  };
  return run;
}

async function pollsBehindBufferingProxy(stage, node) {
  const run = await startResponse(stage, [node], links.buffering);
  const reading = run.body.read();
  await until('the page polls while the model is silent', () => run.polls > 1, 60_000);
  await run.delivers('first', reading);
  await run.delivers('x'.repeat(3e6));
  await run.ends();
  assert.ok(run.bytes < 3.1e6, `${run.bytes} bytes`);
}

/** Reads from a mock node whose streams never arrive. `responses` has the polls' responses by their position. */
async function readPolls(stage, responses) {
  const node = await serve(stage, ({ url }, response) => {
    if (url.includes('growing')) return response.end('{"events":[]}');
    if (!url.startsWith('/events')) return;
    const remaining = responses[/last_event_id=([\w-]+)/.exec(url)?.[1] ?? 'start'];
    response.end(JSON.stringify(remaining.length > 1 ? remaining.shift() : remaining[0]));
  });
  return (await resumableFetch({ node: urlOf(node) }).resume('run')).text();
}

describe('on a poor network', { concurrency: true }, () => {
  const event = (identity, data) => ({ channels: ['run'], event: 'message', identity, data });
  const first = { events: [event('1-a', 'x')], last_event_id: '1-a' };
  const end = { ...event('3-b', ''), ended: 'done' };

  scenario(
    'a poll may reach its size limit exactly where the writer has changed nodes',
    async (stage) => {
      const rest = { events: [event('2-b', 'y'), end], last_event_id: '3-a' };
      assert.equal(await readPolls(stage, { start: [first], '1-a': [rest] }), 'data: x\n\ndata: y\n\n');
    },
    options,
  );

  scenario(
    'a poll at another node does not repeat the bytes that the writer has resent',
    async (stage) => {
      const resent = { events: [event('1-b', 'x'), event('2-b', 'y'), end], last_event_id: '3-b' };
      assert.equal(await readPolls(stage, { start: [first, resent], '1-a': [resent] }), 'data: x\n\ndata: y\n\n');
    },
    options,
  );

  const polls = 'an open run passes a buffering proxy, and each event is downloaded once';
  scenario(polls, async (stage) => pollsBehindBufferingProxy(stage, await stage.node()), options);
  released(polls, async (stage, release) => pollsBehindBufferingProxy(stage, await stage.node({}, release.options)), {
    ...options,
    only: (release) => release.sourceHash('clients/js/src/server/respond.mjs'),
  });

  scenario(
    "polling continues across two nodes, and after the writer's node is killed",
    async (stage) => {
      const nodes = await stage.pair();
      const run = await startResponse(stage, nodes, links.buffering);
      for (let n = 0; n < 10; n += 1) {
        if (n === 5) await nodes[0].kill();
        await run.delivers(n);
      }
      await run.ends();
    },
    options,
  );

  scenario(
    'polling reports a failed model and an unknown run',
    async (stage) => {
      const run = await startResponse(stage, [await stage.node()], links.buffering);
      await run.delivers('a');
      run.model.destroy(new RangeError());
      await assert.rejects(run.body.read(), { name: 'Lost', errorType: 'RangeError' });
      await assert.rejects((await run.fetch.resume('runs/none')).text(), /no such run/);
    },
    options,
  );

  scenario(
    'a run passes a proxy that holds back the end of each event',
    async (stage) => {
      const run = await startResponse(stage, [await stage.node()], links.blockwise);
      // Waiting for a stall at each event would exceed the time limit.
      for (let n = 0; n < 40; n += 1) await run.delivers(`${n}`.repeat(5000));
      await run.ends();
    },
    options,
  );

  scenario(
    'a silent model does not cause its last event to be downloaded again',
    async (stage) => {
      const run = await startResponse(stage, [await stage.node()], links.direct);
      await run.delivers('x'.repeat(500_000));
      const [reading, { bytes, polls }] = [run.body.read(), run];
      await until('the page has checked the run twice', () => run.polls >= polls + 2, 60_000);
      await run.delivers('last', reading);
      assert.ok(run.bytes - bytes < 10_000, `${run.bytes - bytes} bytes`);
    },
    options,
  );

  scenario(
    'an event that takes ten seconds to download is no stall',
    async (stage) => {
      const run = await startResponse(stage, [await stage.node()], links.slow);
      await run.delivers('first');
      await run.delivers('x'.repeat(500_000));
      assert.ok(run.bytes < 600_000, `${run.bytes} bytes`);
    },
    options,
  );
});
