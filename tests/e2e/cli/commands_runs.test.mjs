// `publish --stream` and `subscribe` on runs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Authority } from '../../harness/certificates.mjs';
import { diskNode } from '../../harness/disk.mjs';
import { call, publish } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { binary, Program, run } from '../../harness/process.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { scenario } from '../../harness/stage.mjs';
import { newToken, TokenFile } from '../../harness/tokens.mjs';
import { pause, until } from '../../harness/wait.mjs';
import { Writer } from '../../harness/writer.mjs';

const quick = { stream: { retry: '100ms' } };
const at = (node, path = '') => `http://127.0.0.1:${node.port}${path}`;

function reader(stage, node, format = 'text') {
  const program = new Program(['subscribe', at(node, '/subscribe/run'), '--format', format]);
  stage.defer(() => program.signal('SIGKILL'));
  program.has = (text) => until(`the reader has ${text.slice(-40)}`, () => program.stdout.endsWith(text), 15000);
  return program;
}

/** Both end well, and the reader has printed `text`. */
async function bothEnd(writer, read, text) {
  assert.equal(await writer.finish(), 0, writer.output);
  assert.equal((await read.exited).code, 0, read.stderr);
  assert.equal(read.stdout, text);
}

/** Writes numbered words all the time, from before `misfortune` until after it; the text. */
async function writeThrough(writer, read, misfortune) {
  let [text, more] = ['', Infinity];
  const writing = (async () => {
    for (let i = 0; (more -= 1) > 0; i += 1) {
      const word = `wört ${i}${i % 7 ? ' ' : '\n'}`;
      text += word;
      await writer.write(word);
      await pause(2);
    }
  })();
  try {
    await until('the reader has a part', () => read.stdout.length > 300);
    await misfortune();
  } finally {
    more = 50;
  }
  await writing;
  return text;
}

scenario('each chunk is read when it is written, and a late reader gets the same text', async (stage) => {
  const node = await stage.node();
  const writer = await Writer.begun(stage, node, 'run');
  const read = reader(stage, node);
  await writer.write(Buffer.from('gr\xc3', 'latin1'));
  await read.has('gr');
  await publish(node, '/publish/run', { event: 'end', data: 'mine' });
  await writer.write(Buffer.from('\xbcn\n\n data: \xff\n', 'latin1'));
  const text = 'grün\n\n data: \uFFFD\n';
  await read.has(text);
  await bothEnd(writer, read, text);
  assert.equal(writer.stderr + read.stderr, '');
  const late = await run(['subscribe', at(node, '/subscribe/run'), '--format', 'text']);
  assert.deepEqual([late.code, late.output], [0, text]);
  const back = await run(['subscribe', at(node, '/subscribe/run'), '--last-event-id', writer.stdout.trim()]);
  assert.deepEqual([back.code, back.stdout], [0, '']);
});

scenario(
  'publish streams lines and events, continues or replaces a run, and ends none without --stream',
  async (stage) => {
    const node = await stage.node();
    const send = (input, ...flags) => new Writer(stage, [node, 'run'], flags).finish(input);
    const read = async (...flags) => (await run(['subscribe', at(node, '/subscribe/run'), ...flags])).stdout;
    for (const input of ['a\n', 'b\n'])
      assert.equal((await run(['publish', at(node, '/publish/plain'), '-'], { input })).code, 0);
    assert.equal(await new Writer(stage, [node, 'plain']).finish('refused'), 1);
    assert.equal(await send('old'), 0);
    assert.equal(await send('1\n2\n', '--new', '--format', 'lines', '--no-end', '--ttl', '1m'), 0);
    assert.equal(await send('data: 3\n\nevent: tick\ndata: 4\n\n', '--format', 'events'), 0);
    assert.equal(await read('--format', 'lines'), '1\n2\n3\n');
    assert.match(await read('--json'), /"event":"tick","data":"4"\}\n.*"data":"\[DONE\]","ended":"done"\}\n$/);
  },
);

scenario('a killed upload resumes when it is repeated with the same key and input', async (stage) => {
  const node = await stage.node();
  const flags = ['--idempotency-key', 'k', '--new'];
  const first = await Writer.begun(stage, node, 'run', flags);
  const read = reader(stage, node);
  await first.write('one ');
  await read.has('one ');
  first.signal('SIGKILL');
  const second = new Writer(stage, [node, 'run'], flags);
  await second.write('one two');
  await bothEnd(second, read, 'one two');
});

scenario('nothing is lost or duplicated after kill -9 of the only node, with disk', async (stage) => {
  const node = await diskNode(stage, quick);
  const writer = await Writer.begun(stage, node, 'run');
  const read = reader(stage, node);
  await bothEnd(writer, read, await writeThrough(writer, read, () => node.kill().then(() => node.start())));
  assert.match(writer.stderr, /retrying/);
});

const misfortunes = {
  'is killed': (node) => node.kill(),
  drains: (node) => node.stop(),
  hangs: (node) => node.program.freeze(),
};
for (const [what, misfortune] of Object.entries(misfortunes)) {
  scenario(`the writer moves to the other node of a relay if its own ${what}`, async (stage) => {
    const [a, b] = await stage.pair(quick);
    const writer = await Writer.begun(stage, a, 'run', ['--fallback', at(b), '--writer-timeout', '6s']);
    await until('b knows it', async () => (await call(b, 'GET', '/channels/run')).json().growth);
    const read = reader(stage, b);
    await bothEnd(writer, read, await writeThrough(writer, read, () => misfortune(a)));
    assert.match(writer.stderr, /retrying/);
    await Promise.all([a.kill(), b.kill()]); // b would wait for its peer before it stops
  });
}

scenario('a writer whose input is silent outlives a broken connection and limits.piece_time', async (stage) => {
  const node = await stage.node({ limits: { piece_time: '1s' } });
  const proxy = await Proxy.to(node);
  stage.defer(() => proxy.close());
  const writer = await Writer.begun(stage, proxy, 'run', ['--writer-timeout', '3s']);
  const read = reader(stage, node);
  await writer.write('one ');
  await read.has('one ');
  proxy.cut();
  proxy.restore();
  await pause(5500); // longer than the node waits for a piece and then for its writer
  await writer.write('two');
  await bothEnd(writer, read, 'one two');
});

scenario('a long input takes little memory, and is resumed without its beginning', async (stage) => {
  const node = await stage.node();
  const proxy = await Proxy.to(node);
  stage.defer(() => proxy.close());
  const writer = await Writer.begun(stage, proxy, 'run');
  const bytes = async () => (await call(node, 'GET', '/channels/run')).json().growth.bytes;
  const held = () => Number(readFileSync(`/proc/${writer.child.pid}/status`, 'utf8').match(/VmRSS:\s+(\d+)/)[1]) << 10;
  const [part, sizes] = [Buffer.alloc(4 << 20, 'x'), []];
  for (let i = 1; i <= 12; i += 1) {
    await writer.write(part);
    if (i === 10) proxy.cut();
    proxy.restore();
    await until('it is stored', async () => (await bytes()) === i * part.length, 15000);
    sizes.push(held());
  }
  // A sanitizer holds on to memory that was freed.
  if (!/\/(asan|tsan|checked)\//.test(binary)) assert.ok(sizes[11] - sizes[3] < 16 << 20, `${sizes}`);
  assert.equal(await writer.finish(), 0, writer.output);
  assert.equal(await bytes(), 12 * part.length);
});

const endings = {
  'a stop button': [(_, node) => call(node, 'POST', '/publish/run?end=stopped'), { code: 1, signal: null }, 'stopped'],
  SIGINT: [(writer) => (writer.signal('SIGINT'), writer.finish()), { code: null, signal: 'SIGINT' }, 'stopped'],
  SIGTERM: [(writer) => writer.signal('SIGTERM'), { code: null, signal: 'SIGTERM' }, 'stopped'],
  SIGKILL: [(writer) => writer.signal('SIGKILL'), { code: null, signal: 'SIGKILL' }, 'lost'],
};
for (const [what, [act, status, reason]] of Object.entries(endings)) {
  scenario(`${what} ends a silent writer, and its reader receives the reason ${reason}`, async (stage) => {
    const node = await stage.node();
    const writer = await Writer.begun(stage, node, 'run', ['--writer-timeout', '1s']);
    const read = reader(stage, node);
    await writer.write('one');
    await read.has('one');
    await act(writer, node);
    assert.deepEqual(await writer.exited, status);
    assert.deepEqual([(await read.exited).code, read.stdout], [1, 'one']);
    for (const { stderr } of reason === 'lost' ? [read] : [read, writer])
      assert.match(stderr, new RegExp(`the channel has ended: ${reason}\n$`));
  });
}

scenario('the writer gives up on a node that does not come back', async (stage) => {
  const node = await stage.node();
  const writer = await Writer.begun(stage, node, 'run', ['--writer-timeout', '1s']);
  await node.kill();
  assert.equal((await writer.exited).code, 1);
  assert.match(writer.stderr, /Connection refused; gave up after \d s\n$/);
});

scenario('an upload works with TLS and a token, and is not retried if either is rejected', async (stage) => {
  const authority = new Authority(stage);
  const { certificate, key } = authority.issue('DNS:localhost');
  const made = await newToken({ publish: '*', subscribe: '*' });
  const node = stage.prepare({
    http: { port: await freePort() },
    tls: { certificate: [certificate], key: [key] },
    auth: ['token'],
    token: { file: new TokenFile(stage, made).path },
  });
  node.tls = { rejectUnauthorized: false };
  await node.start();
  const url = (route) => `https://localhost:${node.port}/${route}/run`;
  const flags = ['--ca-file', authority.file, '--token', made.token];
  for (const [some, why] of [
    [flags.slice(0, 2), /: 401 /],
    [flags.slice(2), /: TLS: /],
  ]) {
    const refused = new Writer(stage, url('publish'), some);
    assert.equal((await refused.exited).code, 1);
    assert.match(refused.stderr, why);
    assert.doesNotMatch(refused.stderr, /retrying/);
  }
  const text = 'a line of a log\n'.repeat(100_000);
  assert.equal(await new Writer(stage, url('publish'), flags).finish(text), 0);
  const read = await run(['subscribe', url('subscribe'), '--format', 'text', ...flags]);
  assert.ok(read.code === 0 && read.stdout === text, read.stderr);
});
