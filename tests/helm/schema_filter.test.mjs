// The schema filter in the chart, configured as in plugins/filter/schema/README.md.
import assert from 'node:assert/strict';
import test from 'node:test';
import { taken } from './cases.mjs';
import { podOf, render } from './chart.mjs';

/** @param {string} stamp */
const valuesWith = (stamp) => ({
  config: { filter: ['schema'], schema: { file: '/etc/sse-cluster/secrets/rules.json' } },
  secret: { files: { 'rules.json': JSON.stringify({ rules: [{ channels: ['chat/*'], stamp }] }) } },
});

taken({ 'the schema filter with its rules in secret.files': valuesWith('user') });

test('changed rules of the schema filter cause no rollout', () => {
  assert.deepEqual(podOf(render(valuesWith('user'))), podOf(render(valuesWith('author'))));
});
