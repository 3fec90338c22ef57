// Plans the translation units that scripts/tidy.mjs hands to clang-tidy. Paths are relative to the working directory.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';

/**
 * @typedef {object} Unit
 * @property {string[]} files The files to compile together.
 * @property {string} flags The compiler with its options.
 * @property {string} directory The compiler's working directory.
 */

/**
 * @typedef {object} Preparation
 * @property {string} main The file that clang-tidy opens.
 * @property {string} database The folder with its compile command.
 * @property {string[]} dependencies All files that it reads.
 */

/** @param {string} path */
export const normalized = (path) => relative('.', existsSync(path) ? realpathSync(path) : path);

/**
 * The .clang-tidy files that apply to `path`, the nearest first.
 * @param {string} path
 * @returns {string[]}
 */
export function configsOf(path) {
  const folder = dirname(path);
  const own = [join(folder, '.clang-tidy')].filter((config) => existsSync(config));
  return folder === '.' ? own : [...own, ...configsOf(folder)];
}

/**
 * The units of a configured build. A unity file of CMake is replaced with the sources that it includes.
 * @param {string} build
 * @returns {Unit[]}
 */
export function unitsOf(build) {
  /** @type {{ file: string, command: string, directory: string }[]} */
  const entries = JSON.parse(readFileSync(join(build, 'compile_commands.json'), 'utf8'));
  return entries.map(({ file, command, directory }) => {
    const isUnity = /\/Unity\/unity_\w+\.cxx$/.test(file);
    const sources = isUnity ? readFileSync(file, 'utf8').match(/(?<=^#include ").*(?="$)/gm) : [file];
    if (!sources) throw new Error(`${file}: expected #include lines, found none`);
    // SSE_FUZZ adds sanitizers to the libraries that the fuzzers link.
    const flags = command.replace(/ -o \S+ -c .*$/, '').replace(/ -f(no-)?sanitize\S*/g, '');
    return { files: sources.map(normalized), flags, directory };
  });
}

/**
 * A unit for `files`, which the build does not compile, with the flags of the closest unit that it does compile.
 * @param {string[]} files
 * @param {Unit[]} compiled
 */
function withClosestFlags(files, compiled) {
  for (let folder = dirname(files[0]); folder !== '.'; folder = dirname(folder)) {
    const closest = compiled.find((unit) => unit.files[0].startsWith(`${folder}/`));
    if (closest) return { ...closest, files };
  }
  throw new Error(`${files[0]}: the build compiles nothing in its top-level folder, so its flags are unknown`);
}

/**
 * The units of the build, reduced to the wanted sources. A source outside the build gets a unit of its own.
 * @param {Unit[]} compiled
 * @param {string[]} wanted
 */
export function sourceUnits(compiled, wanted) {
  const remaining = new Set(wanted.filter((path) => !path.endsWith('.h')));
  const units = compiled.map((unit) => ({ ...unit, files: unit.files.filter((path) => remaining.delete(path)) }));
  const others = [...remaining].map((path) => withClosestFlags([path], compiled));
  return [...units.filter(({ files }) => files.length > 0), ...others];
}

/**
 * One unit per folder for the wanted headers that no prepared unit includes under the header's own configuration.
 * @param {Unit[]} compiled
 * @param {string[]} wanted
 * @param {(Unit & Preparation)[]} prepared
 */
export function headerUnits(compiled, wanted, prepared) {
  /** @param {string} header */
  const isCovered = (header) =>
    prepared.some((unit) => unit.dependencies.includes(header) && configsOf(unit.files[0])[0] === configsOf(header)[0]);
  const headers = wanted.filter((path) => path.endsWith('.h') && !isCovered(path));
  return [...Map.groupBy(headers, dirname).values()].map((files) => withClosestFlags(files, compiled));
}

/**
 * The file that clang-tidy opens: the unit's only source, or a generated file in `folder` that includes its files.
 * @param {Unit} unit
 * @param {string} folder
 */
function mainFile({ files }, folder) {
  if (files.length === 1 && !files[0].endsWith('.h')) return files[0];
  const main = join(folder, `${files[0].replaceAll('/', '-')}.cc`);
  writeFileSync(main, files.map((path) => `#include "${resolve(path)}"\n`).join(''));
  return normalized(main);
}

/**
 * Writes the compilation database of `units` to `folder`, and returns them with `main` and `dependencies`.
 * @param {Unit[]} units
 * @param {string} folder
 * @param {string} scanner
 * @returns {(Unit & Preparation)[]}
 */
export function prepare(units, folder, scanner) {
  mkdirSync(folder, { recursive: true });
  const placed = units.map((unit) => ({ ...unit, database: folder, main: mainFile(unit, folder) }));
  const entries = placed.map(({ main, flags, directory }, index) => {
    return { directory, file: resolve(main), command: `${flags} -o ${index}.o -c "${resolve(main)}"` };
  });
  const database = join(folder, 'compile_commands.json');
  writeFileSync(database, JSON.stringify(entries));
  const options = ['-compilation-database', database, '-j', String(availableParallelism())];
  const rules = execFileSync(scanner, options, { encoding: 'utf8', maxBuffer: 1 << 30 }).replaceAll('\\\n', '');
  const known = new Map();
  /** @param {string} word */
  const pathOf = (word) => known.get(word) ?? known.set(word, normalized(word.replaceAll('\\ ', ' '))).get(word);
  return placed.map((unit, index) => {
    const words = rules.match(RegExp(`^${index}\\.o:(.*)$`, 'm'))?.[1].match(/(?:\\ |\S)+/g);
    if (!words) throw new Error(`${unit.main}: ${scanner} reported no dependencies`);
    return { ...unit, dependencies: words.map(pathOf) };
  });
}
