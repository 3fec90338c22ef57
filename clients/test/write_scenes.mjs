// The scenarios of scenes.mjs that are about the requests which `write` sends.
import assert from 'node:assert/strict';
import { call } from '../../tests/harness/http.mjs';
import { Proxy } from '../../tests/harness/proxy.mjs';
import { Put, has, put, readAll, runStateOf, shown } from '../../tests/harness/runs.mjs';
import { until } from '../../tests/harness/wait.mjs';
import { Counting, serve } from './library.mjs';

const textAt = async (stage, node) => shown(await readAll(stage, node, '/subscribe/c')).join('');

/** Starts a writer of the channel `c`, and waits until `node` has its first chunks. */
export async function writing(stage, library, nodes, node, options) {
  const source = new Counting();
  stage.defer(() => (source.isOver = true));
  const job = await library(nodes, 'write', ['c'], { source, ...options });
  await source.more(1);
  await has(node, 'c', 20);
  return { source, job };
}

/** Ends the source after some more chunks, and checks that `node` has the complete run. */
export async function assertWhole(stage, { source, job }, node) {
  await source.more(20);
  source.isOver = true;
  assert.equal((await job.result()).bytes, Buffer.byteLength(source.text));
  assert.equal(await textAt(stage, node), `${source.text}[done]`);
}

/** Sends a recorded request to `node` with the length of `body`, whatever its original length was. */
function forward(node, { method, url, headers }, body) {
  const names = ['content-type', 'idempotency-key', 'upload-offset'].filter((name) => name in headers);
  return call(node, method, url, { headers: Object.fromEntries(names.map((name) => [name, headers[name]])), body });
}

/**
 * A proxy that buffers each request body, as nginx does by default, and records the request in `requests`. If
 * `truncate(body)` returns a part of the body, the node receives that as a complete request, and the client gets 502.
 */
async function bufferingProxy(stage, node, truncate = () => undefined) {
  const requests = [];
  const handle = async (request, response) => {
    const body = Buffer.concat(await request.toArray());
    requests.push({ request, body });
    const part = truncate(body);
    const result = await forward(node, request, part ?? body);
    if (part) response.writeHead(502).end();
    else response.writeHead(result.status, { 'content-type': 'application/json' }).end(result.body);
  };
  const { port } = await serve(stage, (request, response) => handle(request, response).catch(() => response.destroy()));
  return { port, requests };
}

/** A load balancer that lets a run open at `node`, and responds to the next requests with `problems` (409). */
function conflictingBalancer(stage, node, problems) {
  let count = 0;
  const handle = async (request, response) => {
    const body = Buffer.concat(await request.toArray());
    // The empty request that opens the run may time out and be retried. Only a chunk shows that it has succeeded.
    const problem = (count > 0 || body.length > 0) && problems[count++];
    const result = problem ? { status: 409, body: JSON.stringify(problem) } : await forward(node, request, body);
    response.writeHead(result.status, { 'content-type': 'application/json' }).end(result.body);
  };
  return serve(stage, (request, response) => handle(request, response).catch(() => response.destroy()));
}

/** The response of a 0.2.0 node that has the channel's previous run, but not the writer's. Newer nodes add a code. */
const previousRun = { detail: 'channel: it has ended; to begin it again, add ?new=true', bytes: 0, ended: 'done' };
const newRequired = { ...previousRun, code: 'new-required' };

export const uploading = {
  async 'a run continues if a lagging node still has the previous run'(stage, library) {
    const node = await stage.node();
    const balancer = await conflictingBalancer(stage, node, [newRequired, previousRun]);
    await (await library([balancer], 'write', ['c'], { source: ['a', 'b'], writerTimeout: 60, new: true })).result();
    assert.equal(await textAt(stage, node), 'ab[done]');
  },

  async 'a run is stopped if the nodes keep reporting another run'(stage, library) {
    const balancer = await conflictingBalancer(stage, await stage.node(), Array(200).fill(newRequired));
    const job = await library([balancer], 'write', ['c'], { source: ['a'], writerTimeout: 1, retryTimeout: 600 });
    await job.failure('Stopped');
  },

  async 'a proxy that truncates requests can neither complete nor damage a run'(stage, library) {
    const node = await stage.node();
    let count = 0;
    // The last two bytes of a chunk are the second half of its "ü" and a space.
    const truncate = (body) => (body.length > 0 && count++ % 2 === 0 ? body.subarray(0, -2) : undefined);
    const proxy = await bufferingProxy(stage, node, truncate);
    const run = await writing(stage, library, [proxy], node, { writerTimeout: 60, window: 0.1 });
    await until('several requests were truncated', () => count > 4, 30_000);
    await assertWhole(stage, run, node);
  },

  async 'late duplicates of its requests change neither a run nor the next one'(stage, library) {
    const node = await stage.node();
    const proxy = await bufferingProxy(stage, node);
    const replay = async () => {
      for (const { request, body } of proxy.requests.toReversed()) await forward(node, request, body);
    };
    const run = await writing(stage, library, [proxy], node, { writerTimeout: 60, new: true });
    await replay();
    await assertWhole(stage, run, node);
    await replay();
    assert.equal(await textAt(stage, node), `${run.source.text}[done]`);
    const next = new Put(stage, node, '/publish/c?new=true').write('next');
    await until('the next run has begun', async () => (await runStateOf(node, 'c')).bytes === 4);
    await replay();
    assert.equal((await next.end()).status, 200);
    assert.equal(await textAt(stage, node), 'next[done]');
  },

  async 'a run of several MiB is sent in requests that nginx accepts by default'(stage, library) {
    const node = await stage.node();
    const proxy = await bufferingProxy(stage, node);
    const source = [900_000, 200_000, 900_000, 1, 900_000].map((length) => 'x'.repeat(length));
    const job = await library([proxy], 'write', ['c'], { source, format: 'json', writerTimeout: 60 });
    assert.equal((await job.result()).events, source.length);
    assert.ok(proxy.requests.every(({ body }) => body.length <= 1 << 20));
  },

  async 'a run continues when its open connections go silent'(stage, library) {
    const node = await stage.node();
    const proxy = await Proxy.to(node);
    stage.defer(() => proxy.close());
    const run = await writing(stage, library, [proxy], node, { writerTimeout: 60 });
    proxy.hold();
    await assertWhole(stage, run, node);
  },

  async 'a rejected run has an error code, and does not read its source'(stage, library) {
    const node = await stage.node();
    await put(node, '/publish/c', 'earlier');
    let reads = 0;
    const source = { next: () => ({ done: ++reads > 0 }) };
    const { code } = await (await library([node], 'write', ['c'], { source })).failure('Refused');
    assert.deepEqual([code, reads], ['new-required', 0]);
  },
};

export async function requireUpgradedNode(stage, library, release) {
  const [old, upgraded] = [await stage.node({}, release.options), await stage.node()];
  const source = ['a', 'b'];
  const job = await library([old], 'write', ['c'], { source, writerTimeout: 60, retryTimeout: 0 });
  await job.failure('Unavailable', /upgrade the nodes/);
  const broken = await serve(stage, (request) => request.socket.destroy());
  const failingLast = await library([old, broken], 'write', ['c'], { source, writerTimeout: 60, retryTimeout: 0 });
  await failingLast.failure('Unavailable', /upgrade the nodes/);
  await (await library([old, upgraded], 'write', ['c'], { source, writerTimeout: 60 })).result();
  assert.equal(await textAt(stage, upgraded), 'ab[done]');
}
