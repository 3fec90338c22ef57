// docs/streams.md does what it says. Its chat is in browsers_chat.test.mjs.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { SignJWT } from 'jose';
import { libraries } from './support/clients.mjs';
import { blocks, documented } from './support/documented.mjs';
import { missing } from './support/fronts.mjs';
import { Put, growthOf, has, isIn, put, readAll, shown, stop } from './support/growth.mjs';
import { call } from './support/http.mjs';
import { scenario } from './support/stage.mjs';
import { Desk, code } from './support/streams_page.mjs';
import { bearer } from './support/tokens.mjs';
import { until, within } from './support/wait.mjs';

/** A program that prints `first`, waits for the file `go`, and does `rest`. */
const program = (first, rest) => `#!/bin/sh\nprintf '${first}'\nuntil [ -e go ]; do sleep 0.02; done\n${rest}\n`;
const statusOf = async (shell) => (await within('the shell ends', shell.exited)).code;

for (const writer of ['my-model | sse-cluster', 'my-model | curl']) {
  scenario(`by "${writer}" an EventSource gets each piece at once and the end, and closes`, async (stage) => {
    const node = await stage.node({ stream: { retry: '50ms' } });
    const desk = new Desk(stage, node, { 'my-model': program('Hel', "printf 'lo\\nyou'") });
    const [, url] = code('new EventSource', node).match(/'(.+)'/);
    const source = await libraries.eventsource.open(url, ['message', 'end']);
    stage.defer(() => source.close());
    await until('it is open', async () => (await source.state()).opens === 1);
    const shell = desk.type(code(writer, node));
    await until('the first piece', async () => (await source.state()).events.length === 1);
    desk.save('go');
    assert.equal(await statusOf(shell), 0, shell.output);
    await until('it has closed', async () => (await source.state()).readyState === 2);
    const events = (await source.state()).events.map(({ type, data }) => [type, data]);
    assert.deepEqual(events, [['message', 'Hel'], ['message', 'lo\nyou'], ['end', '[DONE]']]);
  });
}

scenario('the line that stops a stream ends the command and the program before it', async (stage) => {
  const node = await stage.node();
  const desk = new Desk(stage, node, { 'my-model': '#!/bin/sh\nwhile echo more; do sleep 0.02; done\n' });
  const shell = desk.type(`${code('my-model | sse-cluster')}echo "\${PIPESTATUS[@]}"`);
  await has(node, 'run-42', 1);
  await statusOf(desk.type(code('curl -X POST', node)));
  await statusOf(shell);
  assert.equal(shell.stdout, '141 1\n');
  const { events } = await readAll(stage, node, '/subscribe/run-42');
  assert.equal(events.at(-1).data, code('"reason":"stopped"'));
});

scenario('the claim for a stop button lets a user stop her own runs, and write into none', async (stage) => {
  const secret = 's'.repeat(32);
  const node = await stage.node({ auth: ['jwt'], jwt: { secret } });
  const tokenOf = async (sub, sse) => {
    const token = new SignJWT({ sub, sse }).setProtectedHeader({ alg: 'HS256' }).setExpirationTime('1h');
    return bearer(await token.sign(Buffer.from(secret)));
  };
  const backend = await tokenOf('app', { publish: ['*'] });
  const headers = await tokenOf('anna', JSON.parse(code('"end": [')));
  for (const user of ['anna', 'bob']) await put(node, `/publish/runs/${user}/1?end=false`, 'one', backend);
  const post = async (path, body) => (await call(node, 'POST', `/publish/runs/${path}`, { headers, body })).status;
  assert.equal(await post('anna/1', 'mine'), 403);
  assert.equal(await post('bob/1?end=stopped'), 403);
  assert.equal(await post('anna/1?end=stopped'), 200);
  assert.deepEqual(shown(await readAll(stage, node, '/subscribe/runs/anna/1', { headers })), ['one', '[stopped]']);
});

const python = '/usr/bin/python3';

/** The page's reader, once it has printed the first text of the writer that `line` starts. */
async function inPython(stage, line) {
  const node = await stage.node();
  const desk = new Desk(stage, node, {
    'writer.py': code('requests.put', node),
    'reader.py': code('urlopen', node),
    'printer.py': 'import app, json\nfor text in app.answer(): print(json.dumps(text), flush=True)',
    'app.py': `import os, time
def answer():
    yield "Grüße: "
    while not os.path.exists("go"):
        time.sleep(0.02)
        yield ""
    yield "one\\n\\ntwo"`,
  });
  const [writer, reader] = [desk.type(`${python} ${line}`), desk.type(`${python} -X utf8 reader.py`)];
  await until('the first text is printed', () => reader.stdout === 'Grüße: ');
  return { node, desk, writer, reader };
}

for (const line of ['writer.py', `printer.py | ${code('--format lines')}`]) {
  scenario(`the reader in Python prints the texts of "${line}" as they come`, async (stage) => {
    const { desk, writer, reader } = await inPython(stage, line);
    desk.save('go');
    assert.deepEqual([await statusOf(writer), await statusOf(reader)], [0, 0], writer.output + reader.output);
    assert.equal(reader.stdout, 'Grüße: one\n\ntwo');
  });
}

scenario('a stop fails the writer and the reader in Python', async (stage) => {
  const { node, writer, reader } = await inPython(stage, 'writer.py');
  await stop(node, 'run-42');
  assert.deepEqual([await statusOf(writer), await statusOf(reader)], [1, 1]);
  assert.match(writer.stderr, /requests\.exceptions\./);
  assert.match(reader.stderr, /"reason":"stopped"/);
});

scenario('a build log is followed during the build and after it, and the status of make is kept', async (stage) => {
  const node = await stage.node();
  const desk = new Desk(stage, node, { make: program('cc a.c\\n', "printf 'caf\\351: error\\n' >&2; exit 2") });
  const build = desk.type(code('make 2>&1'));
  await isIn(node, 'build-7', 'growing');
  const during = desk.type(code('subscribe build-7'));
  await until('the first line', () => during.stdout === 'cc a.c\n');
  desk.save('go');
  assert.equal(await statusOf(build), 2, build.output);
  for (const follower of [during, desk.type(code('subscribe build-7'))]) {
    assert.equal(await statusOf(follower), 0, follower.output);
    assert.equal(follower.stdout, 'cc a.c\ncaf\uFFFD: error\n');
  }
});

scenario('a stop ends a build, unless its log goes through tee -p', async (stage) => {
  const finishes = async (tee) => {
    const node = await stage.node();
    const make = program('cc a.c\\n', 'set -e; seq 100000; touch built');
    const desk = new Desk(stage, node, { make });
    const build = desk.type(code('make 2>&1').replace('tee', tee));
    await has(node, 'build-7', 1);
    await stop(node, 'build-7');
    await until('the command has heard it', () => build.stderr.includes('stopped'));
    desk.save('go');
    await statusOf(build);
    return existsSync(join(desk.path, 'built'));
  };
  assert.deepEqual(await Promise.all(['tee', code('tee -p')].map(finishes)), [false, true]);
});

scenario(
  'nginx passes pieces on as they come, and holds them back without either of two lines',
  async (stage) => {
    const lines = code('proxy_request_buffering').trim().split('\n');
    for (const line of lines) assert.ok(blocks('nginx')[1].includes(line), `docs/proxies.md has ${line}`);
    const node = await stage.node();
    const writerOf = async (channel, changes) =>
      new Put(stage, await documented(stage, 'nginx', [node], changes), `/publish/${channel}`).write('one');
    const held = [await writerOf('held-0', [[lines[0], '']]), await writerOf('held-1', [[lines[1], '']])];
    const passed = await writerOf('passed');
    await has(node, 'passed', 3);
    passed.write('two');
    await has(node, 'passed', 6);
    for (const [i, writer] of held.entries()) {
      assert.deepEqual(await growthOf(node, `held-${i}`), {});
      assert.equal((await writer.end('two')).bytes, 6, 'it all comes with the end');
    }
  },
  { skip: missing },
);
