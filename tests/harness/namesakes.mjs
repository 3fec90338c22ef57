// Several nodes with one name, at once or one after the other: the first of them keeps it as long as it is there.
import assert from 'node:assert/strict';
import { publish } from './http.mjs';
import { freePort } from './node.mjs';
import { linked } from './stage.mjs';
import { gossips, startUnready, warns } from './warnings.mjs';
import { until } from './wait.mjs';

/** Nodes a and b of one name, b the younger: not ready, and both tell it. Where `mutual`, each lists the other. */
export async function namesakes(stage, mutual) {
  const ports = [await freePort(), await freePort()];
  const hosts = ports.map((port) => `127.0.0.1:${port}`);
  const make = async (port, listed) =>
    stage.prepare({
      node: { name: 'a' },
      discovery: ['gossip'],
      cluster: { start_timeout: '500ms' },
      http: { port: await freePort() },
      gossip: { bind: '127.0.0.1', port, hosts: listed },
    });
  const a = await make(ports[0], mutual ? hosts : []);
  const b = await make(ports[1], mutual ? hosts : hosts.slice(0, 1));
  await a.start();
  // Processes that began within a second count as equally old.
  await until('a is older', async () => (await a.status()).node.uptime_s >= 2);
  await startUnready(b);
  await until('the newcomer is not ready', async () => {
    assert.equal(await a.probe('/readyz'), 200);
    return (await b.probe('/readyz')) === 503 && /node\.name: \\"a\\"/.test(JSON.stringify(await b.status()));
  });
  await until('its metric says so', async () => (await b.metric('sse_node_ready')) === 0);
  for (const node of [a, b]) {
    await warns(node, /^(gossip-own-name-clash|gossip-name-clash|node-name-clash)$/);
    await node.logged(/name-clash/);
  }
  return { a, b };
}

/** Nodes a and b, linked, a reader of a, and `twin`: a newcomer at another address with the name of b. */
export async function withTwin(stage) {
  const { a, b } = await gossips(stage, { gossip: { intervals: 'local' } }, { gossip: { intervals: 'local' } });
  await b.start();
  await linked([a, b]);
  const reader = await stage.subscribe(a, '/subscribe/c');
  const gossip = { ...b.config.gossip, port: await freePort() };
  const twin = stage.prepare({ ...b.config, gossip, http: { port: await freePort() } });
  await startUnready(twin);
  await until('the newcomer is not ready', async () => (await twin.probe('/readyz')) === 503);
  await twin.logged(/gossip-own-name-clash/);
  return { a, b, twin, reader };
}

/** The twin leaves: a and b go on probing each other, and take neither for gone. */
export async function goesWithoutHarm({ a, b, twin, reader }) {
  await twin.stop();
  for (const node of [a, b]) {
    const probes = () => node.metric('sse_gossip_probe_seconds_count');
    const before = await probes();
    await until('it has probed the other since', async () => (await probes()) >= before + 2);
    assert.doesNotMatch(node.log, /gossip-member-(left|dead)|relay-link-lost/);
    assert.equal(await node.probe('/readyz'), 200);
  }
  await publish(b, '/publish/c', { data: 'still here' });
  assert.equal((await reader.next()).data, '"still here"');
}

/** A node that `end` has ended comes back under its name at another address. */
export async function isTakenBack(stage, end) {
  const local = { gossip: { intervals: 'local' } };
  const { a, b, ports } = await gossips(stage, local, local);
  await b.start();
  await linked([a, b]);
  await end(b);
  const gossip = { ...b.config.gossip, port: await freePort() };
  const back = stage.prepare({ ...b.config, gossip, http: { ...b.config.http, port: await freePort() } });
  await startUnready(back);
  await until('it is ready', async () => (await back.probe('/readyz')) === 200, 30000);
  await linked([a, back]);
  await until(
    'it is there under its name, and its old address is not',
    async () => {
      const { gossip: told, cluster } = await a.status();
      const row = cluster.nodes.find((node) => node.http_port === back.port);
      const old = `127.0.0.1:${ports[1]}` in told.members;
      return `127.0.0.1:${gossip.port}` in told.members && !old && row?.name === 'b' && row.state === 'alive';
    },
    30000,
  );
  const reader = await stage.subscribe(back, '/subscribe/c');
  await publish(a, '/publish/c', { data: 'welcome' });
  assert.equal((await reader.next()).data, '"welcome"');
}
