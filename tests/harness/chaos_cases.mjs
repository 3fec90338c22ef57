// A cluster to which anything happens, by a seed that is printed (SSE_CHAOS_SEED replays it).
import assert from 'node:assert/strict';
import { befall, keepHopping, pick, randomOf, settle } from './chaos.mjs';
import { LoadPublisher, Watcher, lostOf } from './checker.mjs';
import { checkHistory, report } from './load_history.mjs';
import { missing } from './net.mjs';
import { scenario } from './stage.mjs';
import { cluster } from './traffic.mjs';
import { patience, until } from './wait.mjs';

const byGossip = (host, hosts) => ({
  discovery: undefined,
  gossip: { hosts: hosts.map(({ address }) => address), intervals: 'local' },
});

/** Hopping subscribers and a steady publisher at each node, while things happen; then everybody's account. */
async function live(stage, config, plan) {
  const seed = Number(process.env.SSE_CHAOS_SEED ?? Math.floor(Math.random() * 1e9));
  console.log(`# seed ${seed}`);
  const nodes = await cluster(stage, byGossip, 3, config);
  const random = randomOf(seed);
  const watchers = Array.from({ length: 8 }, (_, i) => {
    const own = randomOf(seed + i + 1);
    return new Watcher(nodes, `watcher ${i}`, { choose: (all) => pick(own, all) });
  });
  for (const watcher of watchers) stage.defer(() => watcher.close());
  await until('every subscriber is there', () => watchers.every((watcher) => watcher.opened), 30000);
  const publishers = nodes.map((node) => new LoadPublisher(node, `p-${node.config.node.name}`, { batch: 5 }));
  for (const publisher of publishers) stage.defer(() => publisher.stop());
  const stopHopping = keepHopping(watchers, randomOf(seed + 100));
  stage.defer(stopHopping);
  const counts = () => publishers.map((publisher) => publisher.acknowledged.at(-1)).join(' ');
  const tell = (text) => console.log(`# ${new Date().toISOString()} ${text}, acknowledged ${counts()}`);
  const alone = await befall(nodes, { random, tell, ...plan });
  await stopHopping();
  const all = await settle(nodes, watchers, publishers, 60000);
  const of = (list, count) => list.reduce((sum, one) => sum + count(one), 0);
  const told = {
    events: of(publishers, (publisher) => publisher.acknowledged.length),
    moves: of(watchers, (watcher) => watcher.moves),
    gaps: of(watchers, (watcher) => watcher.gaps),
    missed: of(watchers, (watcher) => of(publishers, (publisher) => lostOf(watcher, publisher).length)),
  };
  console.log(`note: chaos: ${JSON.stringify(told)}`);
  return { watchers, publishers: all, alone };
}

/** A node that was `alone` may not know the position of who came there, and tells a gap. */
const excusedByIsolation =
  (alone) =>
  ({ gap, at }, node) =>
    gap.reason === 'unknown-position' && alone.some((one) => one.name === node && at >= one.from && at <= one.until);

/** Both promises, each for `plan.seconds`, with outages of at most `plan.longestMs`. */
export function chaos(plan) {
  const options = { seconds: (plan.seconds + 150) * patience, skip: missing() };

  scenario(
    'under any node faults, subscribers that change nodes miss no retained event',
    async (stage) => {
      const { alone, ...evidence } = await live(stage, { publish: { wait: 'peers' } }, plan);
      const findings = checkHistory({ ...evidence, excused: excusedByIsolation(alone) });
      assert.equal(findings.length, 0, report(findings));
    },
    options,
  );

  scenario(
    'with a minimal history, subscribers receive a gap for the events that they miss',
    async (stage) => {
      const config = { publish: { wait: 'peers' }, history: { max_events: 60 }, stream: { backlog_events: 60 } };
      // A node that has dropped events may not know that the client had them.
      const right = ['lostWithGap', 'needlessGap'];
      const findings = checkHistory(await live(stage, config, plan)).filter(({ kind }) => !right.includes(kind));
      assert.equal(findings.length, 0, report(findings));
    },
    options,
  );
}
