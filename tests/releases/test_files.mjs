// Prints the test files that the suite `releases` runs: those that import harness/released.mjs, directly or indirectly.
import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';

process.chdir(join(import.meta.dirname, '../..'));

/** @param {string} file */
function importsOf(file) {
  const matches = readFileSync(file, 'utf8').matchAll(/\b(?:from|import)[\s(]*['"](\.[^'"]+\.mjs)['"]/g);
  return [...matches].map(([, path]) => join(dirname(file), path));
}

/** @param {string} folder @returns {string[]} */
function modulesIn(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : modulesIn(path);
    return path.endsWith('.mjs') ? [path] : [];
  });
}

const files = ['clients', 'tests'].flatMap(modulesIn);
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
