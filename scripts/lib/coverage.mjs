// Summarizes line coverage in the lcov format, for scripts/coverage.mjs.

/** @typedef {{ number: number, count: number }} Line An executable line, and how often it has run. */
/** @typedef {Map<string, Line[]>} Coverage The executable lines of each file in order, by the file's path. */

/**
 * Adds up reports.
 * @param {Iterable<string>} reports
 * @returns {Coverage}
 */
export function parseLcov(reports) {
  /** @type {Map<string, number[]>} */
  const files = new Map();
  for (const report of reports) {
    /** @type {number[]} */
    let counts = [];
    for (const row of report.split('\n')) {
      if (row.startsWith('SF:')) files.set(row.slice(3), (counts = files.get(row.slice(3)) ?? []));
      const [, number, count] = row.match(/^DA:(\d+),(\d+)/) ?? [];
      if (number) counts[Number(number)] = (counts[Number(number)] ?? 0) + Number(count);
    }
  }
  // flatMap skips the holes of an array, which are the lines without code.
  return new Map([...files].map(([path, counts]) => [path, counts.flatMap((count, number) => ({ number, count }))]));
}

/**
 * The inverse of `parseLcov`, as one report.
 * @param {Coverage} files
 */
export function formatLcov(files) {
  /** @param {Line[]} lines */
  const rowsOf = (lines) => lines.map(({ number, count }) => `DA:${number},${count}\n`).join('');
  return [...files].map(([path, lines]) => `SF:${path}\n${rowsOf(lines)}end_of_record\n`).join('');
}

/**
 * A module is a folder of core/, or a plugin's folder.
 * @param {string} path
 */
const moduleOf = (path) => path.match(/^(core\/[^/]+|plugins\/[^/]+(\/[^/]+)?)(?=\/)/)?.[0] ?? path;

/**
 * Returns `[module, { covered, total }]` for each module in alphabetical order, and last for `total`.
 * @param {Coverage} files
 * @returns {[string, { covered: number, total: number }][]}
 */
export function coverageByModule(files) {
  const modules = Map.groupBy([...files.keys()].sort(), moduleOf).set('total', [...files.keys()]);
  return [...modules].map(([module, paths]) => {
    const lines = paths.flatMap((path) => files.get(path) ?? []);
    return [module, { covered: lines.filter(({ count }) => count > 0).length, total: lines.length }];
  });
}

/**
 * Returns each sequence of executable lines that contains no covered line, the longest first.
 * @param {Coverage} files
 */
export function uncoveredPieces(files) {
  const pieces = [];
  for (const [path, lines] of files) {
    let piece;
    for (const { number, count } of lines) {
      if (count > 0) {
        piece = undefined;
        continue;
      }
      if (!piece) pieces.push((piece = { path, first: number, last: number, lines: 0 }));
      piece.last = number;
      piece.lines += 1;
    }
  }
  return pieces.sort((a, b) => b.lines - a.lines);
}
