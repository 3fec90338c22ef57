// The AG-UI example of docs/streams.md, with the page and two nodes behind nginx with TLS, on different origins.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after } from 'node:test';
import { startExample } from '../../harness/chat_cases.mjs';
import { browsers, usesBrowser } from '../../harness/clients.mjs';
import { documented } from '../../harness/documented.mjs';
import { call } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { Program, root } from '../../harness/process.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { scenario } from '../../harness/stage.mjs';
import { secret } from '../../harness/tenants.mjs';
import { pause, until, within } from '../../harness/wait.mjs';
import { noWebkit } from '../../harness/webkit.mjs';

const engines = { chromium: browsers.trusting, firefox: browsers.firefox, webkit: browsers.webkit };
after(() => Promise.all(Object.values(engines).map((browser) => browser.quit())));

const counted = (last) => Array.from({ length: last }, (_, n) => `${n + 1} `).join('');
const countIn = (text = '') => text.split(' ').length - 1;

class AgentPage {
  static async open(stage, browser, url) {
    const page = await browser.page();
    stage.defer(() => page.close());
    await page.goto(url);
    return Object.assign(new AgentPage(), { page, reload: () => page.goto(url) });
  }

  state() {
    return this.page.evaluate(() => ({
      messages: [...document.querySelectorAll('p')].map((each) => each.textContent),
      error: document.querySelector('output').value,
      isIdle: !document.querySelector('input').disabled,
    }));
  }

  async idle() {
    await until('the page accepts a prompt', async () => (await this.state()).isIdle, 30_000);
    return this.state();
  }

  async send(prompt) {
    await this.idle();
    await this.page.evaluate((text) => {
      document.querySelector('input').value = text;
      document.forms[0].requestSubmit();
    }, prompt);
  }

  /** Waits until the first response has grown, and checks that no number is missing or repeated. */
  async keepsCounting() {
    const count = async () => {
      const { messages, error } = await this.state();
      assert.equal(error, '');
      assert.equal(messages.slice(1).join('|'), counted(countIn(messages[1])));
      return countIn(messages[1]);
    };
    const before = await until('the response begins', count, 30_000);
    await until('the response grows', async () => (await count()) >= before + 10, 30_000);
  }
}

/** The browser connects via `links`, so cutting them takes it offline in the same way in every engine. */
async function deploy(stage) {
  const front = {};
  const links = [await Proxy.to(front), await Proxy.to(front)];
  for (const link of links) stage.defer(() => link.close());
  const [site, cluster] = links.map(({ port }) => `https://localhost:${port}`);
  const nodes = await stage.pair({
    http: { cors: { enabled: true, origins: [site] } },
    auth: ['jwt', 'open'],
    open: { admin: ['*'] },
    jwt: { secret },
    cluster: { secret },
  });
  const port = await freePort();
  const routes = `location ~ ^/(session|agent|dist/.*)?$ { proxy_pass http://127.0.0.1:${port}; }`;
  const nginx = await documented(stage, 'nginx', nodes, [['location / {', `${routes}\nlocation / {`]]);
  front.port = nginx.port;
  const urls = { SSE_NODE: `http://127.0.0.1:${nginx.plain.port}`, SSE_PUBLIC_NODE: cluster };
  const env = { ...process.env, ...urls, PORT: port, JWT_SECRET: secret, SESSION_SECRET: secret };
  const backend = new Program([], { program: join(root, 'docs/examples/agent-fastapi/start'), env });
  stage.defer(() => backend.signal('SIGKILL'));
  const listens = () => call({ address: '127.0.0.1', port }, 'GET', '/').catch(() => backend.ended);
  await until('the backend listens', listens, 150_000);
  assert.ok(!backend.ended, backend.output);
  return { site, links, backend };
}

scenario(
  'scripts/example agent-fastapi responds to a prompt',
  async (stage) => {
    const { example, port } = await startExample(stage, 'agent-fastapi');
    const tab = await AgentPage.open(stage, engines.chromium, `http://127.0.0.1:${port}`);
    await tab.send('<i>3');
    assert.deepEqual(await tab.idle(), { messages: ['<i>3', '1 2 3 '], error: '', isIdle: true });
    example.signal('SIGINT');
    await within('the example exits', example.exited, 20_000);
  },
  { seconds: 180 },
);

for (const name of Object.keys(engines).filter(usesBrowser)) {
  scenario(
    `${name}: a response survives a reload, an offline period and a graceful shutdown, and can be stopped`,
    async (stage) => {
      const { site, links, backend } = await deploy(stage);
      const tab = await AgentPage.open(stage, engines[name], site);
      await tab.send('99999');
      await tab.keepsCounting();
      await tab.reload();
      await tab.keepsCounting();

      for (const link of links) link.cut();
      await pause(4000);
      for (const link of links) link.restore();
      await tab.keepsCounting();

      await tab.page.evaluate(() => document.querySelector('button').click());
      assert.equal((await tab.idle()).error, 'Stopped.');
      await until('the agent is cancelled', () => backend.stdout.includes('generation ended'));

      await tab.send('40');
      await until('the second response begins', async () => (await tab.state()).messages[3]);
      backend.signal('SIGTERM');
      const { messages, error } = await tab.idle();
      assert.deepEqual([error, ...messages.slice(2)], ['', '40', counted(40)]);
      assert.equal(backend.stdout.match(/generation started/g).length, 2);
      assert.doesNotMatch(backend.output, /Traceback/);
    },
    { seconds: 240, skip: name === 'webkit' && noWebkit },
  );
}
