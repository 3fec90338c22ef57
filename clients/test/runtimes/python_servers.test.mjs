// The blocking Python client in the servers that Django sites are deployed with, and on a slow link.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { call } from '../../../tests/harness/http.mjs';
import { freePort } from '../../../tests/harness/node.mjs';
import { redisServer } from '../../../tests/harness/redis.mjs';
import { readAll, shown } from '../../../tests/harness/runs.mjs';
import { scenario } from '../../../tests/harness/stage.mjs';
import { pause, until } from '../../../tests/harness/wait.mjs';
import { here, libraryOf } from '../library.mjs';
import { pythonVersion } from './python_versions.mjs';

const jobs = Array.from({ length: 30 }, (_, number) => number);

async function dataOf(node, channel) {
  const { events } = (await call(node, 'GET', `/events?channel=${channel}&last_event_id=earliest`)).json();
  return events.map(({ data }) => JSON.parse(data));
}

/** Starts a server with python/site_app.py. It is stopped with SIGTERM, so that it stops its workers. */
function start(stage, python, node, args, env = {}) {
  const program = python.run(['-m', ...args], { env: { SSE_NODE: `http://localhost:${node.port}`, ...env } });
  stage.defer(() => (program.signal('SIGTERM'), program.exited));
  return program;
}

async function assertJobsDone(stage, node, server) {
  const isSettled = async () => server.ended || (await dataOf(node, 'jobs')).length >= jobs.length;
  await until('all jobs have published', isSettled, 60_000);
  const published = (await dataOf(node, 'jobs')).sort((a, b) => a - b);
  assert.deepEqual(published, jobs, server.output);
  for (const number of jobs) {
    assert.equal(shown(await readAll(stage, node, `/subscribe/runs/${number}`)).join(''), '012[done]');
  }
}

async function underGunicorn(stage, python, options) {
  const [node, port] = [await stage.node(), await freePort()];
  const args = ['gunicorn', '--workers=2', '--timeout=0', '--no-control-socket', `--bind=127.0.0.1:${port}`];
  const server = start(stage, python, node, [...args, ...options, 'site_app:application']);
  await until('gunicorn listens', () => server.ended || server.output.includes('Listening at'), 60_000);
  const get = async (number) => (await fetch(`http://127.0.0.1:${port}/work/${number}`)).text();
  assert.deepEqual(await Promise.all(jobs.map(get)), jobs.map(String), server.output);
  await assertJobsDone(stage, node, server);
}

async function underCelery(stage, python, pool) {
  const node = await stage.node();
  const env = { BROKER: `redis://${(await redisServer(stage, [])).address}`, C_FORCE_ROOT: '1' };
  const args = ['celery', '--app=site_app.celery', 'worker', '-P', pool, '--concurrency=3', '--without-mingle'];
  const worker = start(stage, python, node, args, env);
  const script = `from site_app import task\nfor number in range(${jobs.length}): task.delay(number)`;
  const producer = python.run(['-c', script], { env: { SSE_NODE: `http://localhost:${node.port}`, ...env } });
  assert.equal((await producer.exited).code, 0, producer.output);
  await assertJobsDone(stage, node, worker);
}

/** A proxy that uploads 12 kB per second on each connection. */
async function slowLink(stage, node) {
  const server = createServer(async (near) => {
    const far = connect(node.port, '127.0.0.1').on('error', () => near.destroy());
    far.pipe(near.on('error', () => {}));
    try {
      for await (const data of near) {
        for (let at = 0; at < data.length; at += 1200) {
          far.write(data.subarray(at, at + 1200));
          await pause(100);
        }
      }
    } catch {
      // The client has given up on this connection.
    }
    far.end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stage.defer(() => server.close());
  return server.address();
}

async function overSlowLink(stage, python, mode) {
  const node = await stage.node();
  const link = await slowLink(stage, node);
  const library = libraryOf(stage, (file) => python.run([`${here}/job.py`, mode, file]));
  const text = 'x'.repeat(100_000);
  const publish = await library([link], 'publish', ['c', text]);
  const write = await library([link], 'write', ['run'], { source: [text, text], format: 'json' });
  await publish.result();
  assert.equal((await write.result()).events, 2);
  assert.deepEqual(await dataOf(node, 'c'), [text]);
}

const geventWithPreload = ['--worker-class=gevent', '--preload', '--config=python:gevent_config'];
const cases = {
  'Django works under gunicorn with gevent': [underGunicorn, ['--worker-class=gevent']],
  'Django works under gunicorn with gevent and --preload': [underGunicorn, geventWithPreload],
  'Django works under gunicorn with threads and --preload': [underGunicorn, ['--threads=8', '--preload']],
  'tasks work in prefork Celery': [underCelery, 'prefork'],
  'tasks work in Celery with gevent': [underCelery, 'gevent'],
  'Client sends events of 100 kB at 12 kB/s': [overSlowLink, 'sync'],
  'AsyncClient sends events of 100 kB at 12 kB/s': [overSlowLink, 'async'],
};

for (const python of [pythonVersion('oldest'), pythonVersion('newest')]) {
  for (const [title, [check, argument]] of Object.entries(cases)) {
    const options = { seconds: 120, skip: python.skip };
    scenario(`${python.name}: ${title}`, (stage) => check(stage, python, argument), options);
  }
}
