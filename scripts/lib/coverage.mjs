// Summarizes line coverage in the lcov format, for scripts/coverage.mjs.

/** Adds up reports. Returns a map from each file's path to its executable lines, as `{ number, count }` in order. */
export function parseLcov(reports) {
  const files = new Map();
  for (const report of reports) {
    let counts;
    for (const row of report.split('\n')) {
      if (row.startsWith('SF:')) files.set(row.slice(3), (counts = files.get(row.slice(3)) ?? []));
      const [, number, count] = row.match(/^DA:(\d+),(\d+)/) ?? [];
      if (number) counts[number] = (counts[number] ?? 0) + Number(count);
    }
  }
  // flatMap skips the holes of an array, which are the lines without code.
  return new Map([...files].map(([path, counts]) => [path, counts.flatMap((count, number) => ({ number, count }))]));
}

/** The inverse of `parseLcov`, as one report. */
export function formatLcov(files) {
  const rowsOf = (lines) => lines.map(({ number, count }) => `DA:${number},${count}\n`).join('');
  return [...files].map(([path, lines]) => `SF:${path}\n${rowsOf(lines)}end_of_record\n`).join('');
}

/** A module is a folder of core/, or a plugin's folder. */
const moduleOf = (path) => path.match(/^(core\/[^/]+|plugins\/[^/]+(\/[^/]+)?)(?=\/)/)?.[0] ?? path;

/** Returns `[module, { covered, total }]` for each module in alphabetical order, and last for `total`. */
export function coverageByModule(files) {
  const modules = Map.groupBy([...files.keys()].sort(), moduleOf).set('total', [...files.keys()]);
  return [...modules].map(([module, paths]) => {
    const lines = paths.flatMap((path) => files.get(path));
    return [module, { covered: lines.filter(({ count }) => count > 0).length, total: lines.length }];
  });
}

/** Returns each sequence of executable lines that contains no covered line, the longest first. */
export function uncoveredPieces(files) {
  const pieces = [];
  for (const [path, lines] of files) {
    let piece;
    for (const { number, count } of lines) {
      if (count > 0) {
        piece = undefined;
        continue;
      }
      if (!piece) pieces.push((piece = { path, first: number, lines: 0 }));
      piece.last = number;
      piece.lines += 1;
    }
  }
  return pieces.sort((a, b) => b.lines - a.lines);
}
