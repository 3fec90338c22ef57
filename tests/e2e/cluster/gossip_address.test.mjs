// Which address a node tells by gossip, on hosts with several, with none yet, or with a new one.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { call, publish } from '../../harness/http.mjs';
import { publishAt } from '../../harness/mixed.mjs';
import { makeHosts, missing, nodeOn } from '../../harness/net.mjs';
import { GoNode } from '../../harness/original_go.mjs';
import { foundByGossip, linked, scenario } from '../../harness/stage.mjs';
import { warns } from '../../harness/warnings.mjs';
import { until } from '../../harness/wait.mjs';

const options = { seconds: 120, skip: missing() };
const ip = (...words) => execFileSync('ip', words, { stdio: ['ignore', 'ignore', 'pipe'] });

/** Gives `host` another address in place of the one it has, or none. */
function move(host, address) {
  ip('-n', host.name, 'address', 'flush', 'dev', 'eth0');
  if (address) ip('-n', host.name, 'address', 'add', `${address}/24`, 'dev', 'eth0');
}

/** A bridge as Docker makes it, with the same address on every host. */
function addDocker(host) {
  const on = (...words) => ip('-n', host.name, ...words);
  on('link', 'add', 'docker0', 'type', 'bridge');
  on('address', 'add', '172.17.0.1/16', 'dev', 'docker0');
  on('link', 'set', 'docker0', 'up');
}

/** A node that finds others by gossip alone, and names those at `hosts`. */
const nodeAt = (stage, host, hosts, more = {}) =>
  nodeOn(stage, host, { node: { name: `n${host.number}` }, discovery: undefined, gossip: { hosts }, ...more });

/** What a subscriber of each node gets of events of all. */
async function exchange(stage, nodes, mark) {
  const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, `/subscribe/${mark}`)));
  for (const node of nodes) await publish(node, `/publish/${mark}`, { data: node.config.node.name });
  const expected = nodes.map((node) => `"${node.config.node.name}"`).sort();
  for (const reader of readers) assert.deepEqual((await reader.take(nodes.length)).sort(), expected);
}

/** Public addresses, of a range that is kept for measurements: nobody on the internet has them. */
function makePublic(hosts) {
  for (const host of hosts) {
    host.address = host.address.replace('10.77.', '198.18.');
    move(host, host.address);
  }
  const bridge = JSON.parse(execFileSync('ip', ['-json', 'address'], { encoding: 'utf8' })).find((one) =>
    one.addr_info.some(({ local }) => local === hosts[0].address.replace('198.18.', '10.77.').replace(/\d+$/, '254')),
  );
  ip('address', 'add', `${hosts[0].address.replace(/\d+$/, '254')}/24`, 'dev', bridge.ifname);
}

scenario(
  'servers with one public address each, and Docker, find each other',
  async (stage) => {
    const hosts = makeHosts(stage, 3);
    makePublic(hosts);
    for (const host of hosts) addDocker(host);
    // The first names nobody: it learns from who joins by which address it is reached.
    const nodes = hosts.map((host, i) => nodeAt(stage, host, i === 0 ? [] : [hosts[0].address]));
    for (const node of nodes) await node.start();
    await linked(nodes, foundByGossip);
    await exchange(stage, nodes, 'c');
    const addresses = Object.keys((await nodes[2].status()).gossip.members).sort();
    assert.deepEqual(
      addresses.map((one) => one.replace(/:42000$/, '')),
      hosts.map((host) => host.address),
    );
  },
  options,
);

scenario(
  'gossip without a key warns based on its listening address, not its advertised one',
  async (stage) => {
    const [host] = makeHosts(stage, 1);
    makePublic([host]);
    addDocker(host);
    const start = (gossip) => nodeAt(stage, host, [], { gossip }).start();
    const open = await start({ advertise: '172.17.0.1' });
    const { text, about } = await warns(open, /^gossip-open$/);
    assert.equal(about, `${host.address}:42000`);
    assert.match(text, /gossip\.secret_key.*gossip\.bind/);
    await open.stop();
    const closed = await start({ bind: '172.17.0.1' });
    assert.ok(!(await closed.status()).warnings.some(({ id }) => id === 'gossip-open'));
  },
  options,
);

scenario(
  'a node whose address changes is linked again, and no event is lost',
  async (stage) => {
    const hosts = makeHosts(stage, 3);
    const nodes = hosts.map((host, i) => nodeAt(stage, host, i === 0 ? [] : [hosts[0].address]));
    for (const node of nodes) await node.start();
    await linked(nodes, foundByGossip);
    const reader = await stage.subscribe(nodes[1], '/subscribe/c');
    await publish(nodes[0], '/publish/c', { data: 'before' });
    nodes[0].address = hosts[0].address.replace(/\d+$/, '101');
    move(hosts[0], nodes[0].address);
    for (let i = 0; i < 10; i++) await publish(nodes[0], '/publish/c', { data: i });
    assert.deepEqual(await reader.take(11, 30000), ['"before"', ...Array.from({ length: 10 }, (_, i) => String(i))]);
    for (const node of nodes.slice(1)) {
      await until(
        'it is alive there',
        async () => {
          const known = (await node.status()).cluster.nodes.find((one) => one.name === 'n1' && one.state === 'alive');
          return known?.link === 'connected' && known.address.startsWith(nodes[0].address);
        },
        30000,
      );
      assert.doesNotMatch(node.log, /gossip-own-name-clash/);
    }
    await exchange(stage, nodes, 'd');
    assert.doesNotMatch(nodes[0].log, /gossip-own-name-clash/);
  },
  options,
);

scenario(
  'a node that began without a network is found once it has one',
  async (stage) => {
    const [first, second] = makeHosts(stage, 2);
    move(first);
    const late = nodeAt(stage, first, []);
    late.spawn();
    await until('it has begun', () => late.log.includes('gossip-started'));
    assert.match(late.log, /127\.0\.0\.1:42000/);
    move(first, first.address);
    late.port = 8080;
    const other = await nodeAt(stage, second, [first.address]).start();
    await linked([late, other], foundByGossip);
    await exchange(stage, [late, other], 'c');
  },
  options,
);

scenario(
  'if a node advertises an unreachable address, both sides warn and name the option',
  async (stage) => {
    const hosts = makeHosts(stage, 2);
    const right = await nodeAt(stage, hosts[0], []).start();
    const advertise = hosts[1].address.replace(/\d+$/, '99');
    const wrong = await nodeAt(stage, hosts[1], [hosts[0].address], {
      gossip: { hosts: [hosts[0].address], advertise },
    }).start();
    for (const [node, id, address] of [
      [right, /^gossip-unreached$/, advertise],
      [right, /^relay-link-failed$/, advertise],
      [wrong, /^gossip-no-packets$/, advertise],
      [wrong, /^relay-unread$/, ''],
    ]) {
      const warning = await warns(node, id);
      assert.match(warning.text, /gossip\.advertise/);
      assert.ok(`${warning.text} ${warning.about}`.includes(address), JSON.stringify(warning));
      await node.logged(new RegExp(id.source.slice(1, -1)));
    }
  },
  options,
);

scenario(
  "an original node learns a peer's new address, and sends its events there",
  async (stage) => {
    const hosts = makeHosts(stage, 2);
    const node = await nodeAt(stage, hosts[0], []).start();
    const prefix = ['ip', 'netns', 'exec', hosts[1].name];
    const args = ['-gossip.hosts', hosts[0].address];
    const original = new GoNode('o', { address: hosts[1].address, prefix, args });
    stage.defer(() => original.child && original.kill());
    await original.start();
    await until('they know each other', async () => (await original.members()) === 2, foundByGossip);
    node.address = hosts[0].address.replace(/\d+$/, '101');
    move(hosts[0], node.address);
    await until(
      'it is told there',
      async () => {
        const { members } = (await call(original, 'GET', '/status')).json().gossip;
        return Object.keys(members).some((one) => one.startsWith(node.address));
      },
      60000,
    );
    const reader = await stage.subscribe(node, '/subscribe/c');
    await publishAt(original, 'c', { data: 'from there', event: 'tick' });
    assert.equal((await reader.next()).data, '"from there"');
  },
  options,
);
