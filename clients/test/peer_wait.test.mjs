// The server SDKs send `?wait=brief` with publishes and removals, or `?wait=journal` if their option turns it off.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Program } from '../../tests/harness/process.mjs';
import { released } from '../../tests/harness/released.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { here, libraryOf, python, serve, urlOf } from './library.mjs';

const startPython = (mode) => (file) => python([join(here, 'job.py'), mode, file]);
const sdks = [
  ['JavaScript', 'waitForPeers', (file) => new Program([join(here, 'main.mjs'), file], { program: process.execPath })],
  ["Python's Client", 'wait_for_peers', startPython('sync')],
  ["Python's AsyncClient", 'wait_for_peers', startPython('async')],
];
const config = { channels: [{ match: 'value', latest: true }] };
const calls = { publish: ['value', 1], publishMany: [[{ channel: 'value', data: 2 }]], remove: ['value'] };

/** Makes each call, and asserts that it returns an ID and prints no warning. */
async function callAll(library, node, settings) {
  for (const [method, args] of Object.entries(calls)) {
    const job = await library([node], method, args, { settings });
    assert.match(`${await job.result()}`, /^\d+-/);
    assert.equal(job.program.stderr, '');
  }
}

/** A proxy that records each request's `wait` parameter, and the parameters that the node has ignored. */
function recordingProxy(stage, node, records) {
  return serve(stage, async (request, reply) => {
    const url = new URL(request.url, urlOf(node));
    const headers = { 'content-type': request.headers['content-type'] ?? 'text/plain' };
    const response = await fetch(url, { method: request.method, headers, body: await text(request) });
    const result = await response.json();
    records.push({ wait: url.searchParams.get('wait'), ignored: result.ignored });
    reply.writeHead(response.status).end(JSON.stringify(result));
  });
}

for (const [name, option, start] of sdks) {
  scenario(`${name} requests the brief wait unless ${option} is false`, async (stage) => {
    const records = [];
    const proxy = await recordingProxy(stage, await stage.node(config), records);
    await callAll(libraryOf(stage, start), proxy, {});
    assert.deepEqual(records.splice(0), Array(3).fill({ wait: 'brief', ignored: undefined }));
    await callAll(libraryOf(stage, start), proxy, { [option]: false });
    assert.deepEqual(records, Array(3).fill({ wait: 'journal', ignored: undefined }));
  });

  released(
    `${name} publishes and removes at a released node without a warning`,
    async (stage, release) => {
      const node = await stage.node(config, release.options);
      for (const settings of [{}, { [option]: false }]) await callAll(libraryOf(stage, start), node, settings);
    },
    { only: (release) => release.supports('values') },
  );
}
