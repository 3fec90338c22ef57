// Login through plugins/example-auth, which sends its own authentication challenge.
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after } from 'node:test';
import { browsers, usesBrowser } from '../../harness/clients.mjs';
import { build, ctest, noBuild } from '../../harness/examples.mjs';
import { call, text } from '../../harness/http.mjs';
import { folder } from '../../harness/jwks.mjs';
import { root } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer, newToken, TokenFile } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

after(() => Promise.all([browsers.chromium.quit(), browsers.firefox.quit()]));

const basic = (login) => ({ authorization: `Basic ${Buffer.from(login).toString('base64')}` });
const alice = { username: 'alice', password: 'wonderland' };

const ready = join(root, 'plugins/example-auth/users.json');

/** A node that takes the tokens of `keys`, and passwords. Only the plugin for passwords is in `plugins.path`. */
async function node(stage, { keys = [], users = ready, ...more } = {}) {
  await ctest('example_auth');
  const config = {
    auth: ['token', 'basic'],
    token: { file: new TokenFile(stage, ...keys).path },
    basic: { file: users },
    ...more,
  };
  return stage.node(config, { env: { PLUGINS_PATH: join(build, 'example-auth/build/plugins') } });
}

scenario(
  'a password is checked, and a rejection names the challenge of each plugin',
  async (stage) => {
    const key = await newToken({ publish: '*' });
    const server = await node(stage, { keys: [key] });
    const publish = async (channel, headers) => {
      const answer = await call(server, 'POST', `/publish/${channel}`, { body: 'x', headers: { ...text, ...headers } });
      return [answer.status, answer.headers['www-authenticate']];
    };
    const login = 'Basic realm="sse-cluster", charset="UTF-8"';
    assert.deepEqual(await publish('news', {}), [401, `Bearer realm="sse-cluster", ${login}`]);
    for (const wrong of ['alice:x', 'eve:wonderland', ':', 'alice'])
      assert.deepEqual(await publish('news', basic(wrong)), [401, login], wrong);
    assert.equal((await publish('news', basic('alice:wonderland')))[0], 200);
    assert.equal((await publish('news', basic('bob:builder')))[0], 403);
    assert.equal((await publish('news', bearer(key.token)))[0], 200);
  },
  { skip: noBuild, seconds: 300 },
);

scenario(
  'a reload ends the streams of removed users',
  async (stage) => {
    const users = join(folder(stage), 'users.json');
    copyFileSync(ready, users);
    const server = await node(stage, { users, reload: { watch: [users] } });
    const open = (login) => stage.subscribe(server, '/subscribe/news', { headers: basic(login) });
    const [kept, gone] = [await open('alice:wonderland'), await open('bob:builder')];
    const { alice: row } = JSON.parse(readFileSync(ready, 'utf8'));
    writeFileSync(users, JSON.stringify({ alice: row }));
    await gone.end();
    assert.equal((await call(server, 'GET', '/subscribe/news', { headers: basic('bob:builder') })).status, 401);
    assert.ok(!kept.ended);
  },
  { skip: noBuild, seconds: 300 },
);

for (const name of ['chromium', 'firefox'].filter(usesBrowser)) {
  scenario(
    `${name} shows its login, and then streams`,
    async (stage) => {
      const server = await node(stage);
      const page = await browsers[name].page();
      stage.defer(() => page.close());
      await page.authenticate(alice);
      const url = `http://127.0.0.1:${server.port}`;
      assert.equal((await page.goto(`${url}/status`)).status(), 200);
      await page.evaluate((address) => {
        globalThis.datas = [];
        globalThis.source = new globalThis.EventSource(address);
        globalThis.source.onmessage = (event) => globalThis.datas.push(event.data);
      }, `${url}/subscribe/news`);
      await until('the stream is open', () => page.evaluate(() => globalThis.source.readyState === 1), 15000);
      await call(server, 'POST', '/publish/news', { body: 'x', headers: { ...text, ...basic('alice:wonderland') } });
      await until('the event', () => page.evaluate(() => globalThis.datas.includes('x')), 15000);
    },
    { skip: noBuild, seconds: 300 },
  );
}
