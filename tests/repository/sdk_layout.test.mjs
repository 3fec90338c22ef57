// Auth, discovery, input and filter plugins that were built for a release must keep working, so the SDK types that they
// can reach may only change in compatible ways. docs/internals/development.md states the rules.
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { changesBetween, layoutOf, readSnapshot, sdk } from './sdk_layout.mjs';

const method = 'virtual void added() {}';
const atEndOf = (type, text) => [new RegExp(`(^\\w+ (?:\\w+ )?${type}\\b[^;{]*\\{[^]*?)(?=^\\};)`, 'm'), `$1${text}\n`];

/** Sample changes as [header, type, [pattern, replacement], expected advice]. No two of them affect the same type. */
const samples = {
  'a trailing field': ['auth.h', 'Decision', atEndOf('Decision', 'std::string added;'), /type is frozen/],
  'a field in the padding': ['option.h', 'Option', atEndOf('Option', 'bool added = false;'), /type is frozen/],
  'a field that filters read': ['filter.h', 'FilterEvent', atEndOf('FilterEvent', 'bool added;'), /type is frozen/],
  'a field that filters return': ['filter.h', 'FilterResult', atEndOf('FilterResult', 'int added;'), /type is frozen/],
  'a new type of filtered event': ['filter.h', 'FilterEvent::Type', [/RunStart,/, '$& Added,'], /opt in/],
  'a changed alias': ['metrics.h', 'Metrics', [/(using Labels = ).*;/, '$1std::string;'], /their order/],
  'a destructor': ['event.h', 'Floors', atEndOf('Floors', '~Floors() {}'), /type is frozen/],
  'a field in a bus message': ['messages.h', 'Warned', atEndOf('Warned', 'int added = 0;'), /new topic/],
  'a changed topic': ['messages.h', 'PeerAdded', [/peer_added\/1/, 'peer_added/2'], /new topic/],
  'an inserted virtual method': ['loop.h', 'Loop', [/virtual ~Loop\(\) = default;/, `$& ${method}`], /their order/],
  'a changed parameter': ['bus.h', 'Bus', [/wanted\(std::string_view/, 'wanted(const char*'], /their order/],
  'a method appended to Plugin': ['plugin.h', 'Plugin', atEndOf('Plugin', method), /base class is frozen/],
  'a method appended to Input': ['input.h', 'Input', [/public Plugin \{/, `$& ${method}`], /SDK revision/],
  'a new enum value': ['log.h', 'Level', [/Warning, Error/, '$&, Added'], /opt in/],
  'a method appended to Host': ['host.h', 'Host', atEndOf('Host', method)],
  'a non-virtual method': ['event.h', 'Checkpoint', atEndOf('Checkpoint', 'void added() {}')],
  'a field that only protocols reach': ['protocol.h', 'Claim', atEndOf('Claim', 'std::string added;')],
};

/** The layout of a copy of the SDK with all sample changes. Applying them together saves a compilation for each. */
async function layoutWithSamples() {
  const copy = mkdtempSync(join(tmpdir(), 'sse-sdk-'));
  try {
    cpSync(sdk, copy, { recursive: true });
    for (const [title, [header, , [pattern, replacement]]] of Object.entries(samples)) {
      const file = join(copy, 'sse', header);
      const text = readFileSync(file, 'utf8');
      assert.ok(pattern.test(text), `the sample "${title}" no longer applies to ${header}`);
      writeFileSync(file, text.replace(pattern, replacement));
    }
    return await layoutOf(copy);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

const [today, withSamples] = [layoutOf(sdk), layoutWithSamples()];
await Promise.allSettled([today, withSamples]);

test('the SDK types that auth, discovery, input and filter plugins can reach keep their layout', async () => {
  const { layout } = readSnapshot();
  assert.ok(layout.size >= 90, `sdk_layout.txt has only ${layout.size} types`);
  const changes = changesBetween(layout, await today);
  assert.ok(changes.length === 0, `\n${changes.map(({ text }) => text).join('\n')}`);
});

test('the node accepts no revision that is older than the recorded layout', () => {
  const rules = readFileSync(join(sdk, 'sse/compatibility.h'), 'utf8');
  const minimums = [...rules.matchAll(/case Kind::\w+: return (\d+);/g)].map(([, revision]) => Number(revision));
  assert.equal(Math.min(...minimums), readSnapshot().minimumRevision);
});

for (const [title, [, type, , advice]] of Object.entries(samples)) {
  test(`the layout check ${advice ? 'rejects' : 'accepts'} ${title}`, async () => {
    const change = changesBetween(await today, await withSamples).find(({ name }) => name === type);
    if (advice) assert.match(change?.text ?? 'no change was found', advice);
    else assert.equal(change, undefined);
  });
}
