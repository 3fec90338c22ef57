// Summarizes line coverage in the lcov format, for scripts/coverage.mjs.

/** Returns a map from each file's path to its executable lines, as `{ number, covered }` in ascending order. */
export function parseLcov(text) {
  const files = new Map();
  let lines;
  for (const row of text.split('\n')) {
    if (row.startsWith('SF:')) files.set(row.slice(3), (lines = []));
    const [, number, count] = row.match(/^DA:(\d+),(\d+)/) ?? [];
    if (number) lines.push({ number: Number(number), covered: count !== '0' });
  }
  return files;
}

/** A module is a folder of core/, or a plugin's folder. */
const moduleOf = (path) => path.match(/^(core\/[^/]+|plugins\/[^/]+(\/[^/]+)?)(?=\/)/)?.[0] ?? path;

/** Returns `[module, { covered, total }]` for each module in alphabetical order, and last for `total`. */
export function coverageByModule(files) {
  const modules = Map.groupBy([...files.keys()].sort(), moduleOf).set('total', [...files.keys()]);
  return [...modules].map(([module, paths]) => {
    const lines = paths.flatMap((path) => files.get(path));
    return [module, { covered: lines.filter((line) => line.covered).length, total: lines.length }];
  });
}

/** Returns each sequence of executable lines that contains no covered line, the longest first. */
export function uncoveredPieces(files) {
  const pieces = [];
  for (const [path, lines] of files) {
    let piece;
    for (const { number, covered } of lines) {
      if (covered) {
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
