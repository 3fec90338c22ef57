// Calls a server SDK in a child process. A run's source stays in the test, and the child fetches each chunk via HTTP.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { startNode } from '../../packaging/npm/index.js';
import { folder } from '../../tests/harness/jwks.mjs';
import { Program, binary } from '../../tests/harness/process.mjs';
import { pythonFor } from '../../tests/harness/python.mjs';
import { pause, until } from '../../tests/harness/wait.mjs';

export const here = import.meta.dirname;
export const urlOf = ({ port }) => `http://127.0.0.1:${port}`;

const interpreter = pythonFor(here);

/** Starts Python with the SDK and the test dependencies. */
export const python = (args, options) =>
  new Program(args, { program: interpreter, env: { PYTHONPATH: join(here, '../python/src') }, ...options });

process.env.SSE_BINARY = binary;

/** Starts a node with the public `startNode` helper, until the test ends. To inject faults, use `stage.node`. */
export async function testNode(stage, options) {
  const node = await startNode(options);
  stage.defer(node.stop);
  const { hostname, port } = new URL(node.url);
  return Object.assign(node, { address: hostname, port: Number(port) });
}

/** An HTTP server that ends with the stage. */
export async function serve(stage, handler) {
  const server = createServer(handler);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stage.defer(() => server.close().closeAllConnections());
  return server.address();
}

/** `start(file)` returns the Program that runs the job described in `file`. */
export function libraryOf(stage, start) {
  return async (nodes, method, args, { settings = {}, source, ...options } = {}) => {
    const job = { nodes: nodes.map(urlOf), settings, method, args, options };
    const pieces = source?.values?.() ?? source;
    if (pieces)
      job.source = urlOf(await serve(stage, async (_, reply) => reply.end(JSON.stringify(await pieces.next()))));
    const file = join(folder(stage), 'job.json');
    writeFileSync(file, JSON.stringify(job));
    const program = start(file);
    stage.defer(() => program.signal('SIGKILL'));
    return new Job(program);
  };
}

class Job {
  constructor(program) {
    this.program = program;
  }

  /** The values of the lines with this key. */
  said(key) {
    const lines = this.program.stdout
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
    return lines.filter((line) => key in line).map((line) => line[key]);
  }

  async #outcome(key) {
    const isOver = () => this.program.ended || /^\{"(result|error)".*\n/m.test(this.program.stdout);
    await until('the call ends', isOver, 40_000);
    assert.equal(this.said(key).length, 1, this.program.output.slice(-2000));
    return this.said(key)[0];
  }

  result() {
    return this.#outcome('result');
  }

  async failure(name, message = /./) {
    const error = await this.#outcome('error');
    assert.equal(error.name, name, error.message);
    assert.match(error.message, message);
    return error;
  }
}

/** A source that counts until it `isOver`. `text` is everything that it has yielded. */
export class Counting {
  text = '';
  count = 0;
  isOver = false;
  isSilent = false;

  async next() {
    do await pause(15);
    while (this.isSilent && !this.isOver);
    if (this.isOver) return { done: true };
    const value = `${this.count++}ü `;
    this.text += value;
    return { value };
  }

  /** Waits for this many additional chunks. */
  more(count) {
    const wanted = this.count + count;
    return until('the source is read', () => this.count >= wanted, 20_000);
  }
}
