// Prints the test files that the suite `releases` runs: those that import harness/released.mjs, directly or indirectly.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

process.chdir(join(import.meta.dirname, '../..'));

/** @param {string} file */
function importsOf(file) {
  const matches = readFileSync(file, 'utf8').matchAll(/\b(?:from|import)[\s(]*['"](\.[^'"]+\.mjs)['"]/g);
  return [...matches].map(([, path]) => join(dirname(file), path));
}

const listed = execFileSync('git', ['ls-files', '-co', '--exclude-standard', '*.mjs'], { encoding: 'utf8' });
const files = listed.split('\n').filter((file) => existsSync(file));
const imports = new Map(files.map((file) => [file, importsOf(file)]));

// The loop also visits the files that it adds.
const users = new Set(['tests/harness/released.mjs']);
for (const user of users) {
  for (const [file, imported] of imports) {
    if (imported.includes(user)) users.add(file);
  }
}

const tests = [...users].filter((file) => file.endsWith('.test.mjs')).sort();
if (tests.length === 0) throw new Error('no test imports tests/harness/released.mjs');
console.log(tests.join('\n'));
