// How much memory one tenant takes with ten times the usual load.
import assert from 'node:assert/strict';
import { forkOf, producer } from '../../harness/durable.mjs';
import { ndjson, text } from '../../harness/http.mjs';
import { connect, request } from '../../harness/http2.mjs';
import { scenario } from '../../harness/stage.mjs';
import { ann, bob, many, peakMemory, post, tenantNode } from '../../harness/tenants.mjs';

const line = Buffer.from(`"${'x'.repeat(1_000_000)}`);
const sendAll = (session, count, method, pathOf, headersOf = () => ({})) =>
  many(count, (n) => request(session, method, pathOf(n), { body: '', headers: { ...text, ...bob, ...headersOf(n) } }));
/** Each is ten times what its limit lets in, or more. */
const piles = {
  async 'unfinished lines'(session) {
    await many(250, (n) => {
      const put = session.request({ ':method': 'PUT', ':path': `/publish/bob/${n}`, ...ndjson, ...bob });
      return new Promise((done) => put.on('error', done).on('response', done).write(line, done));
    });
  },
  async 'long lines that are finished'(session) {
    for (let n = 0; n < 250; n += 1) {
      const put = session.request({ ':method': 'PUT', ':path': `/publish/bob/${n}`, ...ndjson, ...bob });
      await new Promise((done) => put.on('error', done).write(`${line}"\n1`, done));
    }
  },
  async 'appends without credentials'(_session, stage, node) {
    await many(100, async () => {
      const { socket } = await stage.wire(node);
      socket.write('POST /v1/stream/s HTTP/1.1\r\nHost: h\r\nContent-Length: 4000001\r\n\r\n');
      await new Promise((done) => socket.write(Buffer.alloc(4_000_000), done));
    });
  },
  streams: (session) =>
    sendAll(
      session,
      25_000,
      'PUT',
      (n) => `/v1/stream/bob/${n}`,
      () => ({ 'stream-expires-at': new Date(Date.now() + 1e6).toISOString().replace('Z', `${'0'.repeat(12_000)}Z`) }),
    ),
  async producers(session) {
    await sendAll(session, 100, 'PUT', (n) => `/v1/stream/bob/${n}`);
    const headers = (n) => ({ ...text, ...bob, ...producer(`${n}`.padEnd(256, 'p'), 0) });
    const append = (n) => request(session, 'POST', `/v1/stream/bob/${n % 100}`, { body: 'x', headers: headers(n) });
    await many(100_000, append);
  },
  async forks(session) {
    await sendAll(session, 10, 'PUT', (n) => `/v1/stream/bob/source${n}`);
    const pathOf = (n) => `/v1/stream/bob/${n}`.padEnd(250, 'f');
    await sendAll(session, 50_000, 'PUT', pathOf, (n) => forkOf(`bob/source${n % 10}`));
  },
  'runs that go on': (session) => sendAll(session, 100_000, 'PUT', (n) => `/publish/bob/${n}?end=false`),
  'ended names': (session) => sendAll(session, 100_000, 'PUT', (n) => `/publish/bob/${n}`),
};

for (const [name, pile] of Object.entries(piles)) {
  scenario(
    `memory stays within docs/sizing.md with many ${name}`,
    async (stage) => {
      const config = { history: { budget: '8MiB' }, grow: { max_ended: 5000 }, limits: { channels: 10_000 } };
      const node = await tenantNode(stage, config, { prefix: ['prlimit', `--as=${2 ** 30}`] });
      await pile(await connect(stage, node, { maxSessionMemory: 1000 }), stage, node);
      assert.equal((await post(node, ann, '/publish/ann/c')).status, 200);
      // The node, its events, the state of streams, unfinished lines, ended names, channels, and open PUTs.
      const planned = 50 + 8 + 8 + 4 + (5000 + 10_000 * 1.5) / 1024 + (250 * 128) / 1024;
      console.log(`note: ${name}: ${Math.round(peakMemory(node))} MiB of ${Math.round(planned)}`);
      assert.ok(peakMemory(node) < planned);
    },
    { seconds: 200 },
  );
}
