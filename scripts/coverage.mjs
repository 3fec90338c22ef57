// node scripts/coverage.mjs BUILD [COUNT]: reports which lines of core/ and plugins/ have run in the programs of BUILD,
// which must use the preset `coverage`. `scripts/test coverage` runs the tests first.
//
// It prints the coverage of each module and the COUNT largest uncovered pieces, and writes BUILD/coverage.lcov.
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { coverageByModule, formatLcov, parseLcov, uncoveredPieces } from './lib/coverage.mjs';
/** @import { Coverage, Line } from './lib/coverage.mjs' */

const [build, count = '20'] = process.argv.slice(2);
if (!build || !/^\d+$/.test(count)) {
  console.error('usage: node scripts/coverage.mjs BUILD [COUNT]');
  process.exit(2);
}

/** @param {string} folder */
const filesIn = (folder) =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));

/**
 * Exports each binary separately. Given several, llvm-cov takes an inline function from the first one that declares
 * it, and reports it as uncovered if that binary does not call it.
 */
function* exportEachBinary() {
  const profile = join(build, 'coverage.profdata');
  execFileSync('llvm-profdata-19', ['merge', '--sparse', '-o', profile, ...filesIn(join(build, 'profiles'))]);
  const binaries = ['bin', 'plugins', 'tests']
    .flatMap((folder) => filesIn(join(build, folder)))
    .filter((path) => statSync(path).mode & 0o100 && !path.includes('/CMakeFiles/'));
  const options = ['--format=lcov', '--skip-functions', '--skip-branches', `--instr-profile=${profile}`];
  for (const binary of binaries) {
    /** @type {import('node:child_process').ExecFileSyncOptionsWithStringEncoding} */
    const output = { encoding: 'utf8', maxBuffer: 1 << 30, stdio: 'pipe' };
    yield execFileSync('llvm-cov-19', ['export', ...options, binary], output).replaceAll(`SF:${resolve()}/`, 'SF:');
  }
}

/** @type {Coverage} */
const files = new Map();
for (const [path, lines] of parseLcov(exportEachBinary())) {
  if (!/^(core|plugins)\//.test(path) || path.endsWith('_test.cc')) continue;
  // For a function that a binary does not call, llvm-cov also lists the comments and empty lines.
  const source = readFileSync(path, 'utf8').split('\n');
  /** @param {Line} line */
  const isCode = ({ number }) => !/^\s*(\/\/|$)/.test(source[number - 1]);
  files.set(path, lines.filter(isCode));
}
writeFileSync(join(build, 'coverage.lcov'), formatLcov(files));

for (const [module, { covered, total }] of coverageByModule(files)) {
  const percent = ((100 * covered) / total).toFixed(1);
  console.log(`${module.padEnd(32)} ${percent.padStart(5)}%  ${covered} of ${total} lines`);
}
console.log('\nThe largest uncovered pieces:');
for (const { path, first, last, lines } of uncoveredPieces(files).slice(0, Number(count))) {
  console.log(`${String(lines).padStart(4)} lines  ${path}:${first}-${last}`);
}
