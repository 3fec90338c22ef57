// Nodes that keep their events in a file, and what can happen to that file.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { call, json } from './http.mjs';
import { freePort } from './node.mjs';
import { until } from './wait.mjs';

export const numbers = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => String(from + i));
export const range = (from, to) => numbers(from, to).map(Number);

export function folder(stage) {
  const path = mkdtempSync(join(tmpdir(), 'sse-disk-'));
  stage.defer(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

/** Why there can be no small disk here, or false. */
export const noSmallDisk = (process.getuid() !== 0 || process.env.SSE_NO_MOUNTS) && 'mounting a small disk takes root';

/** A folder on a disk of its own that has room for `size`, such as 24m. */
export function smallDisk(stage, size) {
  const path = folder(stage);
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', path]);
  stage.defer(() => execFileSync('umount', ['-l', path]));
  return path;
}

/** Takes all the room that is left on the small disk at `path`; gives the way back. */
export function fill(path) {
  if (statSync(path).dev === statSync(dirname(path)).dev) throw new Error(`${path} is no disk of its own`);
  const other = join(path, 'other');
  execFileSync('sh', ['-c', `cat /dev/zero > ${other} || true`], { stdio: 'ignore' });
  return () => rmSync(other);
}

/** Publishes once; the answer, with status 0 if there was none. */
export function post(node, data, channel = 'c') {
  const sent = call(node, 'POST', `/publish/${channel}`, { body: JSON.stringify({ data }), headers: json });
  return sent.catch(() => ({ status: 0 }));
}

/** Publishes until it is taken; the answers before that. */
export async function publishedAgain(node, data) {
  const refused = [];
  await until('a publish is taken', async () => {
    const answer = await post(node, data);
    if (answer.status !== 200) refused.push(answer);
    return answer.status === 200;
  });
  return refused;
}

/** A node that is not started yet, and keeps its events in a folder of this test. */
export async function prepareDisk(stage, config = {}, options = {}) {
  const path = config.disk?.path ?? folder(stage);
  const node = stage.prepare(
    {
      ...config,
      http: { port: await freePort(), ...config.http },
      transport: 'disk',
      disk: { path, ...config.disk },
    },
    options,
  );
  Object.assign(node, { port: node.config.http.port, events: join(path, 'events.db') });
  return node;
}

export const diskNode = async (stage, config) => (await prepareDisk(stage, config)).start();

/** Runs SQL on a node's file, as people do with the tool `sqlite3`; gives the first column of all rows. */
export function sql(file, ...statements) {
  const program = `import json, sqlite3, sys
db = sqlite3.connect(sys.argv[1])
rows = [row[0] for text in sys.argv[2:] for row in db.execute(text).fetchall()]
db.commit()
print(json.dumps(rows))`;
  return JSON.parse(execFileSync('python3', ['-c', program, file, ...statements]));
}
