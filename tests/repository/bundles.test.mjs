// The JavaScript that a node serves: the committed bundles are current, and the build embeds them unchanged.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { runInNewContext } from 'node:vm';
import { root } from './sources.mjs';

/** Code whose lines look like comments, imports or indentation to a tool that does not parse JavaScript. */
const probe = `
function probe() {
  const minute = 60
    * 1000;
  return [minute, \`a
  // b

import c; @STYLE@ </script>\`];
}
`;
const expected = [60_000, 'a\n  // b\n\nimport c; @STYLE@ </script>'];

/** A temporary checkout with the sources of the bundles. */
function checkout(t) {
  const folder = mkdtempSync(join(tmpdir(), 'sse-bundles-'));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const path of ['package.json', 'clients/js/src', 'core/web', 'scripts/generate']) {
    cpSync(join(root, path), join(folder, path), { recursive: true });
  }
  symlinkSync(join(root, 'tests'), join(folder, 'tests'));
  return folder;
}

function generate(folder, ...options) {
  return spawnSync(process.execPath, [join(folder, 'scripts/generate/bundles.mjs'), ...options], { encoding: 'utf8' });
}

/** Regenerates the bundles and runs the CMake script. Returns {text, policy} of the embedded document `name`. */
function embedded(folder, name) {
  const { status, stderr } = generate(folder);
  assert.equal(status, 0, stderr);
  const out = join(folder, 'documents.cc');
  execFileSync('cmake', [`-Dfolder=${folder}/core/web`, `-Dout=${out}`, '-P', join(root, 'cmake/Documents.cmake')]);
  const definition = new RegExp(`k${name}Text\\[\\] = \\{([^}]*)\\};\\n.*?\\}, "[^"]*", "([^"]*)"`);
  const [, characters, policy] = readFileSync(out, 'utf8').match(definition);
  return { text: Buffer.from(characters.replace(/[^\da-f]/g, ''), 'hex').toString(), policy };
}

test('the committed bundles are current', () => {
  const { status, stderr } = generate(root, '--check');
  assert.equal(status, 0, stderr);
});

test('a changed source makes the check fail for each bundle that contains it', (t) => {
  const folder = checkout(t);
  appendFileSync(join(folder, 'clients/js/src/parser.mjs'), 'globalThis.changed = true;\n');
  const { status, stderr } = generate(folder, '--check');
  assert.equal(status, 1);
  assert.match(stderr, /events\.js is out of date[^]*console\.js is out of date/);
});

test('/events.js keeps wrapped expressions and multi-line strings', async (t) => {
  const folder = checkout(t);
  appendFileSync(join(folder, 'clients/js/src/options.mjs'), `${probe}globalThis.probe = probe;\n`);
  const { text } = embedded(folder, 'EventsModule');
  const module = await import(`data:text/javascript,${encodeURIComponent(text)}`);
  assert.deepEqual(globalThis.probe(), expected);
  assert.deepEqual(Object.keys(module), ['publisher', 'subscribe', 'values']);
  assert.match(text, /^\/\/ One event stream for a whole page/);
});

test("the console's script keeps wrapped expressions and multi-line strings, and its hash is right", (t) => {
  const folder = checkout(t);
  appendFileSync(join(folder, 'core/web/console/views.js'), probe);
  const { text, policy } = embedded(folder, 'ConsolePage');
  const [, script] = text.match(/<script>([^]*)<\/script>/);
  // Without a DOM the script stops early, but its function declarations are hoisted.
  const page = {};
  assert.throws(() => runInNewContext(script, page), { name: 'ReferenceError' });
  assert.deepEqual([...page.probe()], expected);
  assert.doesNotMatch(script, /<\/script/);
  assert.ok(policy.includes(`script-src 'sha256-${createHash('sha256').update(script).digest('base64')}'`), policy);
});
