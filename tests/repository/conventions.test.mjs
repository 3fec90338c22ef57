// What a source file may not contain, and where tests belong.
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import test from 'node:test';
import { cpp, exists, matching, product, read, report, stripped } from './sources.mjs';

test('headers guard themselves and open no namespace to their readers', () => {
  const problems = [];
  for (const path of cpp.filter((name) => name.endsWith('.h'))) {
    const text = stripped(read(path));
    if (!/^#pragma once$/m.test(text)) problems.push(`${path}: no #pragma once`);
    if (/\busing\s+namespace\b/.test(text)) problems.push(`${path}: using namespace`);
  }
  assert.deepEqual(problems, [], report(problems));
});

test('what is left to do has an issue number', () => {
  const mark = new RegExp(`\\b(${['TO', 'DO'].join('')}|${['FIX', 'ME'].join('')}|X{3})\\b(?!\\(#\\d+\\))`);
  const problems = [];
  for (const path of matching(/\.(cc|h|mjs|js|sh|cmake|txt|md|ya?ml|json)$|^scripts\/|Dockerfile/)) {
    if (path.endsWith('package-lock.json')) continue;
    read(path)
      .split('\n')
      .forEach((line, i) => {
        if (mark.test(line)) problems.push(`${path}:${i + 1}: ${line.trim()}`);
      });
  }
  assert.deepEqual(problems, [], report(problems));
});

test('tests wait for conditions and do not sleep', () => {
  const problems = cpp
    .filter((path) => path.startsWith('tests/') && !path.startsWith('tests/fixtures/jitter/')) // it pauses the node
    .filter((path) => /\b(sleep_for|sleep_until|usleep|nanosleep|sleep) *\(/.test(stripped(read(path))));
  for (const path of matching(/^tests\/(e2e|harness)\/.*\.mjs$/, 200)) {
    if (!path.endsWith('harness/wait.mjs') && /(?<![.\w])setTimeout *\(/.test(read(path))) problems.push(path);
  }
  assert.deepEqual(problems, []);
});

test('test folders mirror the sources', () => {
  const problems = matching(/^tests\/(core|plugins)\/.*_test\.cc$/, 200).filter(
    (path) => !exists(dirname(path).slice('tests/'.length)),
  );
  assert.deepEqual(problems, []);
});

test('the list of the longest end-to-end files names only files that exist', () => {
  const names = read('tests/e2e/longest.txt').match(/^[^#\n].*/gm);
  assert.deepEqual(names.filter((name) => !exists(`tests/e2e/${name}.test.mjs`)), []);
});

test('product sources write to standard output only in commands', () => {
  const problems = product
    .filter((path) => !/^core\/(main\.cc|command\/|config\/|kernel\/|base\/|sdk\/)/.test(path))
    .filter((path) => /\bstd::cout\b|(?<![\w:])printf *\(|\bstd::printf *\(/.test(stripped(read(path))));
  assert.deepEqual(problems, []);
});
