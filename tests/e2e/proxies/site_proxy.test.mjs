// A node behind a site's password-protected proxy, under another host name: what the site's pages and curl may do.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after } from 'node:test';
import { promisify } from 'node:util';
import { browsers, usesBrowser } from '../../harness/clients.mjs';
import { Front, missing, nginxWith } from '../../harness/fronts.mjs';
import { call, text } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer, newToken, TokenFile } from '../../harness/tokens.mjs';
import { patience, until } from '../../harness/wait.mjs';

const run = promisify(execFile);
const password = 'staging:secret';

after(() => Promise.all([browsers.chromium.quit(), browsers.firefox.quit()]));

/** nginx as its defaults have it, which ask the node by the address in `proxy_pass`; its page sets `cookie`. */
const site = (stage, node, cookie) =>
  Front.start(stage, 'nginx', (folder, port) => {
    mkdirSync(join(folder, 'pages'));
    writeFileSync(join(folder, 'pages', 'index.html'), '<p>page</p>');
    writeFileSync(join(folder, 'users'), password.replace(':', ':{PLAIN}'));
    const server = `server {
      listen 127.0.0.1:${port};
      auth_basic "staging"; auth_basic_user_file ${folder}/users;
      root ${folder}/pages; default_type text/html;
      location = / { try_files /index.html =404; add_header Set-Cookie "${cookie}; Path=/"; }
      location / { proxy_pass http://127.0.0.1:${node.port}; proxy_http_version 1.1; proxy_buffering off; }
    }`;
    return nginxWith(folder, 'worker_processes 1; events { worker_connections 64; }', server);
  });

for (const name of ['chromium', 'firefox'].filter(usesBrowser)) {
  scenario(
    `in ${name} a site's own page reads and publishes, whatever its proxy adds and changes`,
    async (stage) => {
      const key = await newToken({ subscribe: '*', publish: '*' });
      const node = await stage.node({ auth: ['token'], token: { file: new TokenFile(stage, key).path } });
      const { port } = await site(stage, node, `access_token=${key.token}`);
      const page = await browsers[name].page();
      stage.defer(() => page.close());
      await page.goto(`http://${password}@127.0.0.1:${port}/`);
      await page.evaluate(() => {
        globalThis.datas = [];
        globalThis.source = new globalThis.EventSource(`${globalThis.location.origin}/subscribe/c`);
        globalThis.source.onmessage = (event) => globalThis.datas.push(event.data);
      });
      const state = () => page.evaluate(() => globalThis.source.readyState);
      await until('the stream is open', async () => (await state()) === 1, 15000);
      const published = await page.evaluate(async () => {
        const answer = await fetch(`${globalThis.location.origin}/publish/c`, { method: 'POST', body: 'of the page' });
        return [answer.status, await answer.text()];
      });
      assert.equal(published[0], 200, published[1]);
      await until('its event', () => page.evaluate(() => globalThis.datas.includes('of the page')), 15000);
    },
    { seconds: 60, skip: missing },
  );
}

scenario('Basic credentials that no plugin uses affect neither tokens nor anonymous access', async (stage) => {
  const key = await newToken({ subscribe: '*', publish: '*' });
  const config = { token: { file: new TokenFile(stage, key).path } };
  const closed = await stage.node({ ...config, auth: ['token'] });
  const open = await stage.node({ ...config, auth: ['token', 'open'], node: { name: 'open' } });
  const status = async (node, path, ...more) => {
    const flags = ['-sS', '-o', '/dev/null', '-w', '%{http_code}', '-m', `${10 * patience}`, '-u', password, ...more];
    return Number((await run('curl', [...flags, `http://127.0.0.1:${node.port}${path}`])).stdout);
  };
  const publish = ['-H', 'Content-Type: text/plain', '-d', 'x'];
  const [good, bad] = [`access_token=${key.token}`, 'access_token=sse_bad'];
  assert.equal(await status(closed, '/publish/c', ...publish), 401);
  assert.equal(await status(open, '/publish/c', ...publish), 200);
  for (const node of [closed, open]) {
    assert.equal(await status(node, '/publish/c', ...publish, '-b', good), 200);
    assert.equal(await status(node, `/publish/c?${good}`, ...publish), 200);
    assert.equal(await status(node, '/publish/c', ...publish, '-b', bad), 401);
    assert.equal(await status(node, `/publish/c?${bad}`, ...publish, '-b', good), 401);
    assert.equal(await status(node, '/publish/c?access_token=', ...publish), 401);
  }
});

scenario("automatic Basic credentials do not let another origin take over a user's stream", async (stage) => {
  const key = await newToken({ name: 'boss', subscribe: '*' });
  const node = await stage.node({ auth: ['token'], token: { file: new TokenFile(stage, key).path } });
  const path = '/channel/news/client/boss';
  const headers = {
    authorization: `Basic ${Buffer.from(password).toString('base64')}`,
    cookie: `access_token=${key.token}`,
  };
  const own = await stage.subscribe(node, path, { headers });
  const page = { origin: 'https://evil.example', 'sec-fetch-site': 'cross-site' };
  assert.equal((await call(node, 'GET', path, { headers: { ...headers, ...page } })).status, 403);
  assert.equal(own.ended, false);
});

scenario('a rejection names a realm, and says whether a token was sent', async (stage) => {
  const key = await newToken({ publish: 'c' });
  const node = await stage.node({ auth: ['token'], token: { file: new TokenFile(stage, key).path } });
  const challenge = async (path, headers) => {
    const answer = await call(node, 'POST', path, { body: 'x', headers: { ...text, ...headers } });
    return [answer.status, answer.headers['www-authenticate']];
  };
  const realm = 'Bearer realm="sse-cluster"';
  assert.deepEqual(await challenge('/publish/c', {}), [401, realm]);
  for (const bad of [bearer('sse_bad'), bearer('other'), { authorization: 'Bearer' }, { cookie: 'access_token=x' }]) {
    assert.deepEqual(await challenge('/publish/c', bad), [401, `${realm}, error="invalid_token"`]);
  }
  const scope = `${realm}, error="insufficient_scope"`;
  assert.deepEqual(await challenge('/publish/d', bearer(key.token)), [403, scope]);
});
