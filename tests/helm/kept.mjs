// Answers of Helm that need not be worked out again: the same chart, arguments and values give the same objects.
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

const folder = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'sse-cluster-tests/rendered');

/** A hash of the files of `chart` and of the program that reads them. */
function stateOf(chart, helm) {
  const { size, mtimeMs } = statSync(helm);
  const hash = createHash('sha256').update(`${helm} ${size} ${mtimeMs}`);
  for (const name of readdirSync(chart, { recursive: true }).sort()) {
    const path = join(chart, name);
    if (statSync(path).isFile()) hash.update(`\0${name}\0`).update(readFileSync(path));
  }
  return hash.digest('hex');
}

/** Asks `helm` about `chart` by `ask(args, values)`, unless the answer to that is kept from a run before. */
export function keeper(chart, helm, ask) {
  const state = stateOf(chart, helm);
  mkdirSync(folder, { recursive: true });
  return (args, values) => {
    // Other files may have changed since, and another cluster may answer at the same port.
    const changes = (arg) => (arg.startsWith('/') && arg !== chart) || arg === '--kube-apiserver';
    if (args.some(changes)) return ask(args, values);
    const key = createHash('sha256')
      .update(JSON.stringify([state, args]))
      .update('\0')
      .update(values)
      .digest('hex');
    const file = join(folder, key);
    try {
      return JSON.parse(readFileSync(file, 'utf8'));
    } catch {
      const answer = ask(args, values);
      const fresh = `${file}.${process.pid}`;
      writeFileSync(fresh, JSON.stringify(answer));
      renameSync(fresh, file);
      return answer;
    }
  };
}
