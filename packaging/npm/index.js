// Starts nodes for tests. This file is CommonJS, so that Jest loads it without configuration; `import` works too.
const { spawn } = require('node:child_process');
const { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
// Tests may replace the global timer functions with fake timers.
const { clearInterval, clearTimeout, setInterval, setTimeout } = require('node:timers');
const { findProgram } = require('./program.js');

const defaults = { 'http.port': 0, 'drain.window': '0s', 'node.stop_with_parent': true };
// The node inherits only these variables, because an application's LOG_LEVEL or HTTP_PORT would configure it.
const variables = ['PATH', 'HOME', 'TMPDIR', 'SSL_CERT_FILE', 'SSL_CERT_DIR'];
const stopTimeout = 15_000;

/** @type {import('./types').startNode} */
async function startNode(options = {}, { timeout = 30_000 } = {}) {
  const file = openUnnamed(JSON.stringify({ ...defaults, ...Object.fromEntries(dotted(options)) }));
  try {
    return await new TestNode(file).ready(timeout);
  } finally {
    closeSync(file);
  }
}

/**
 * Opens an unlinked file, which the node can read again on reload, and which disappears when the node exits.
 * @param {string} text
 */
function openUnnamed(text) {
  const folder = mkdtempSync(join(tmpdir(), 'sse-cluster-'));
  try {
    const path = join(folder, 'options.json');
    writeFileSync(path, text);
    return openSync(path, 'r');
  } finally {
    rmSync(folder, { recursive: true });
  }
}

class TestNode {
  url = '';
  log = '';
  #child;
  /** @type {Promise<string>} how it ended */
  #ended;

  /** @param {number} file */
  constructor(file) {
    const env = Object.fromEntries(variables.map((name) => [name, process.env[name]]));
    const child = spawn(findProgram(), ['dev', '/dev/stdin'], { env, stdio: [file, 'pipe', 'pipe'] });
    this.#child = child;
    this.#ended = new Promise((resolve) => {
      child.on('error', (error) => resolve(`did not start (${error.message})`));
      child.on('close', (status, signal) => resolve(`ended with status ${status ?? signal}`));
    });
    // A node that nobody stops must not keep this process alive.
    child.unref();
    for (const output of [child.stdout, child.stderr]) {
      output?.setEncoding('utf8').on('data', (text) => (this.log += text));
      /** @type {{ unref?: () => void }} */ (output).unref?.();
    }
  }

  /** @param {number} timeout */
  async ready(timeout) {
    let timer;
    const failure = await new Promise((resolve) => {
      timer = setTimeout(resolve, timeout, `was not ready after ${timeout} ms`);
      this.#ended.then(resolve);
      this.#child.stdout?.on('data', () => {
        this.url = this.log.match(/^Ready\. The node is at (\S+)\n/m)?.[1] ?? '';
        if (this.url) resolve(undefined);
      });
    });
    clearTimeout(timer);
    if (!failure) return this;
    await this.stop();
    throw new Error(`sse-cluster ${failure}:\n${this.log}`);
  }

  stop = async () => {
    if (!this.#child.killed) this.#child.kill();
    const timer = setInterval(() => this.#child.kill('SIGKILL'), stopTimeout);
    await this.#ended;
    clearInterval(timer);
  };

  [Symbol.asyncDispose]() {
    return this.stop();
  }
}

/**
 * @param {object} options
 * @returns {[string, unknown][]}
 */
function dotted(options, prefix = '') {
  return Object.entries(options).flatMap(([key, value]) => {
    if (value === undefined) return [];
    const isGroup = Object.prototype.toString.call(value) === '[object Object]';
    return isGroup ? dotted(value, `${prefix}${key}.`) : [[prefix + key, value]];
  });
}

module.exports = { findProgram, startNode };
