// node scripts/coverage.mjs BUILD [COUNT]: reports which lines of core/ and plugins/ have run in the programs of BUILD,
// which must use the preset `coverage`. `scripts/test coverage` runs the tests first.
//
// It prints the coverage of each module and the COUNT largest uncovered pieces, and writes BUILD/coverage.lcov.
import { execFileSync } from 'node:child_process';
import { readdirSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { coverageByModule, parseLcov, uncoveredPieces } from './lib/coverage.mjs';

const [build, count = '20'] = process.argv.slice(2);
if (!build || !/^\d+$/.test(count)) {
  console.error('usage: node scripts/coverage.mjs BUILD [COUNT]');
  process.exit(2);
}

const filesIn = (folder) =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));

function exportLcov() {
  const merged = join(build, 'coverage.profdata');
  execFileSync('llvm-profdata-19', ['merge', '--sparse', '-o', merged, ...filesIn(join(build, 'profiles'))]);
  const binaries = ['bin', 'plugins', 'tests']
    .flatMap((folder) => filesIn(join(build, folder)))
    .filter((path) => statSync(path).mode & 0o100 && !path.includes('/CMakeFiles/'));
  const objects = binaries.flatMap((path) => ['--object', path]);
  const options = ['--format=lcov', '--skip-functions', '--skip-branches', `--instr-profile=${merged}`];
  const sources = ['--sources', resolve('core'), resolve('plugins')];
  return execFileSync('llvm-cov-19', ['export', ...options, ...objects, ...sources], {
    encoding: 'utf8',
    maxBuffer: 1 << 30,
  });
}

const lcov = exportLcov().replaceAll(`SF:${resolve()}/`, 'SF:');
writeFileSync(join(build, 'coverage.lcov'), lcov);
const files = parseLcov(lcov);

for (const [module, { covered, total }] of coverageByModule(files)) {
  const percent = ((100 * covered) / total).toFixed(1);
  console.log(`${module.padEnd(32)} ${percent.padStart(5)}%  ${covered} of ${total} lines`);
}
console.log('\nThe largest uncovered pieces:');
for (const { path, first, last, lines } of uncoveredPieces(files).slice(0, Number(count))) {
  console.log(`${String(lines).padStart(4)} lines  ${path}:${first}-${last}`);
}
