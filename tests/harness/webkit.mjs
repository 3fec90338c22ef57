// Debian's WebKitGTK, driven over WebDriver: what clients.mjs uses of puppeteer's browsers and pages. Each page is a
// process of its own, as a driver has one session.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { freePort } from './node.mjs';
import { until } from './wait.mjs';

const driver = '/usr/bin/WebKitWebDriver';

/** Why it cannot run here, or false. */
export const noWebkit = [driver, '/usr/bin/Xvfb'].every((path) => existsSync(path))
  ? false
  : 'webkit2gtk-driver or xvfb is not installed';

/** A screen that nobody sees: {name, process}. */
function makeScreen() {
  const process = spawn('Xvfb', ['-displayfd', '1', '-nolisten', 'tcp'], { stdio: ['ignore', 'pipe', 'ignore'] });
  return new Promise((done, fail) => {
    process.on('error', fail).on('exit', () => fail(new Error('Xvfb ended')));
    process.stdout.once('data', (number) => done({ name: `:${String(number).trim()}`, process }));
  });
}

class Page {
  static async open(screen) {
    const page = new Page();
    const port = await freePort();
    page.at = `http://127.0.0.1:${port}`;
    const env = { ...process.env, DISPLAY: screen.name };
    page.driver = spawn(driver, ['--host=127.0.0.1', `--port=${port}`], { env, stdio: 'ignore' });
    await until('WebKitWebDriver listens', () => page.#ask('GET', '/status').catch(() => false), 15000);
    const capabilities = { alwaysMatch: { acceptInsecureCerts: true } };
    const { sessionId } = await page.#ask('POST', '/session', { capabilities });
    page.at += `/session/${sessionId}`;
    return page;
  }

  async #ask(method, path, body) {
    const answer = await fetch(this.at + path, { method, body: body && JSON.stringify(body) });
    const { value } = await answer.json();
    if (!answer.ok) throw new Error(`${method} ${path}: ${value.message}`);
    return value;
  }

  goto(url) {
    return this.#ask('POST', '/url', { url });
  }

  evaluate(body, ...args) {
    return this.#ask('POST', '/execute/sync', { script: `return (${body}).apply(null, arguments)`, args });
  }

  async close() {
    await this.#ask('DELETE', '');
    this.driver.kill();
  }
}

export async function launchWebkit() {
  const screen = await makeScreen();
  return { newPage: () => Page.open(screen), close: () => screen.process.kill() };
}
