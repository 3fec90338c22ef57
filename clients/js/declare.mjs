// node clients/js/declare.mjs [--check]: checks the types of src/, and writes their declarations to types/.
// With --check it writes nothing there, and fails if they are out of date. `scripts/lint tsc` installs the compiler.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';

process.chdir(`${import.meta.dirname}/../..`);
const entryPoints = Object.values(JSON.parse(readFileSync('package.json', 'utf8')).exports);
/** @type {string[]} */
const declarations = entryPoints.map((conditions) => conditions.default.types);
declarations.push('./clients/js/types/server/errors.d.mts');

/** @param {string[]} words */
function tsc(...words) {
  if (spawnSync('tests/lint/node_modules/.bin/tsc', words, { stdio: 'inherit' }).status !== 0) process.exit(1);
}

/**
 * JSDoc can declare only type aliases, but applications need interfaces to add members such as `Subscription.ontick`.
 * @param {string} text
 */
function withInterfaces(text) {
  const alias = /^export type (\w+) = (?:(\S+|Omit<.+>) & )?(\{\n(?: .*\n)*\});$/gm;
  return text.replace(
    alias,
    (_, name, base, body) => `export interface ${name} ${base ? `extends ${base} ` : ''}${body}`,
  );
}

tsc('--project', 'clients/js');
for (const path of declarations) {
  const generated = readFileSync(path.replace('clients/js', 'build'), 'utf8');
  const text = `// Made by clients/js/declare.mjs.\n${withInterfaces(generated)}`;
  if (!process.argv.includes('--check')) writeFileSync(path, text);
  if (readFileSync(path, 'utf8') === text) continue;
  console.error(`${path} is out of date; run: node clients/js/declare.mjs`);
  process.exitCode = 1;
}
// Skips the declarations in ai/, which import types from other packages. Their source was checked against those types.
tsc('--noEmit', '--strict', '--module', 'nodenext', ...declarations.filter((path) => !path.includes('/ai/')));
