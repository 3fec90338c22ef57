// Load on a cluster of several hosts: subscribers and publishers at its nodes.
import assert from 'node:assert/strict';
import { LoadPublisher, Watcher, assertAll } from './checker.mjs';
import { farHostsWithNodes, hostsWithNodes } from './net.mjs';
import { foundByGossip, linked } from './stage.mjs';
import { until } from './wait.mjs';

export const patient = 30000;
const roomy = { history: { max_events: 50000, max_bytes: '64MiB' }, limits: { connections: 1000 } };

export async function cluster(stage, by, count, config = {}) {
  const nodes = hostsWithNodes(stage, count, (host, hosts) => ({ ...roomy, ...config, ...by(host, hosts) }));
  await Promise.all(nodes.map((node) => node.start()));
  await linked(nodes, foundByGossip);
  return nodes;
}

/** The same on a network that loses and delays: farHostsWithNodes. */
export async function farCluster(stage, by, count, bad) {
  // Waiting for such peers would slow the publishers down, and leave few events in flight.
  const config = { ...roomy, publish: { wait: 'journal' } };
  const nodes = await farHostsWithNodes(stage, count, (host, hosts) => ({ ...config, ...by(host, hosts) }), bad);
  await Promise.all(nodes.map((node) => node.start()));
  await linked(nodes, foundByGossip);
  return nodes;
}

export function watch(stage, nodes, name) {
  const watcher = new Watcher(nodes, name);
  stage.defer(() => watcher.close());
  return watcher;
}

/** A subscriber and a publisher at each of `nodes`, some 1,000 events a second in all. */
export async function traffic(stage, nodes) {
  const watchers = nodes.map((node) => watch(stage, [node], `the subscriber of ${node.config.node.name}`));
  await until('every subscriber is there', () => watchers.every((watcher) => watcher.opened), patient);
  const publishers = nodes.map((node) => {
    const publisher = new LoadPublisher(node, `p-${node.config.node.name}`, { everyMs: nodes.length * 10 });
    stage.defer(() => publisher.stop());
    return publisher;
  });
  return { watchers, publishers };
}

export const published = (publishers, count) =>
  until(`${count} events more`, () => publishers.every((publisher) => publisher.acknowledged.length >= count), patient);

export const arrived = (watchers, publishers) =>
  until('the last event', () => watchers.every((w) => publishers.every((p) => w.has(p))), patient);

export async function finish(watchers, publishers) {
  await Promise.all(publishers.map((publisher) => publisher.stop()));
  await arrived(watchers, publishers);
}

/**
 * For nodes with one log: nothing acknowledged is missing or came twice, nobody was told a gap, and all saw the same.
 */
export function assertSame(watchers, publishers) {
  for (const watcher of watchers) {
    for (const publisher of publishers) assertAll(watcher, publisher);
    assert.equal(watcher.gaps, 0, `${watcher.name} was told a gap`);
  }
  const orderOf = ({ seen }) => seen.filter(({ p }) => p).map(({ id, p, n }) => `${id} ${p} ${n}`);
  const [first, ...others] = watchers.map(orderOf);
  for (const other of others) assert.deepEqual(other, first);
}
