// Hosts of our own on one machine: network namespaces on a bridge, so that cables can be cut, or on a bad network.
import { execFileSync, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { builtForTests } from './process.mjs';
import { until } from './wait.mjs';

const ip = (...words) => execFileSync('ip', words, { stdio: ['ignore', 'ignore', 'pipe'] });

/** The number of a network that nobody here is in: what was killed may have left its own. */
function freeNetwork() {
  let number = process.pid % 250;
  try {
    const taken = execFileSync('ip', ['-4', '-brief', 'address'], { encoding: 'utf8' });
    while (taken.includes(` 10.77.${number}.`) || taken.includes(` 10.78.${number}.`)) number = (number + 7) % 250;
  } catch {
    // missing() says so.
  }
  return number;
}

const third = freeNetwork();
const subnet = `10.77.${third}`;
const backstage = `10.78.${third}`;
const bridge = `ssebr${process.pid % 100000}`;
const nowhere = '02:00:00:00:00:ff';

/** Why there can be no hosts here, or nothing. */
export function missing() {
  const probe = `sseprobe${process.pid}`;
  try {
    ip('netns', 'add', probe);
    ip('netns', 'exec', probe, 'true');
    ip('netns', 'delete', probe);
    return undefined;
  } catch (error) {
    return `network namespaces are not permitted here: ${String(error.stderr ?? error.message).trim()}`;
  }
}

/** Why there can be no bad network here, or nothing. */
export function noTunnels() {
  return missing() ?? (existsSync('/dev/net/tun') ? undefined : 'there is no /dev/net/tun here');
}

/** The place of what needs no host of its own. */
export const here = { address: '127.0.0.1', prefix: [] };

class Host {
  constructor(number) {
    this.number = number;
    this.name = `sse${process.pid}h${number}`;
    this.cable = `sse${process.pid % 100000}v${number}`;
    this.address = `${subnet}.${number}`;
    ip('netns', 'add', this.name);
    ip('link', 'add', this.cable, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', this.name);
    ip('link', 'set', this.cable, 'master', bridge, 'up');
    ip('-n', this.name, 'address', 'add', `${this.address}/24`, 'dev', 'eth0');
    ip('-n', this.name, 'link', 'set', 'eth0', 'up');
    ip('-n', this.name, 'link', 'set', 'lo', 'up');
  }

  /** The command line that runs a program on it. */
  get prefix() {
    return ['ip', 'netns', 'exec', this.name];
  }

  /** The cable goes first: the system takes a namespace apart in its own time. */
  remove() {
    ip('link', 'delete', this.cable);
    ip('netns', 'delete', this.name);
  }

  cut() {
    ip('link', 'set', this.cable, 'down');
  }

  heal() {
    ip('link', 'set', this.cable, 'up');
  }

  /** Limits what this host sends to `rate`, such as `2mbit`. Returns a function that removes the limit. */
  throttle(rate) {
    const tc = (...words) => execFileSync('tc', ['-n', this.name, 'qdisc', ...words]);
    tc('add', 'dev', 'eth0', 'root', 'tbf', 'rate', rate, 'burst', '16k', 'latency', '200ms');
    return () => tc('delete', 'dev', 'eth0', 'root');
  }

  /** What this host sends to `other` is lost; what comes from there arrives. */
  loseTo(other) {
    ip('-n', this.name, 'neighbour', 'replace', other.address, 'lladdr', nowhere, 'dev', 'eth0', 'nud', 'permanent');
  }

  findAgain(other) {
    try {
      ip('-n', this.name, 'neighbour', 'delete', other.address, 'dev', 'eth0');
    } catch (error) {
      // Two misfortunes at a time may have lost the same way, and the first to end finds it again.
      if (!/No such file/.test(error.message)) throw error;
    }
  }
}

/** Makes what goes between `hosts`, both ways, late by `delay` ms and lost by `loss` percent. */
async function spoil(stage, hosts, { loss, delay, seed }) {
  const ends = hosts.map((host) => `${host.name}=${host.address}`);
  const words = [String(loss), String(delay), String(seed), ...ends];
  const network = spawn(builtForTests('lossy_switch'), words, { stdio: ['pipe', 'pipe', 'pipe'] });
  stage.defer(() => network.kill('SIGKILL'));
  let said = '';
  for (const pipe of [network.stdout, network.stderr]) pipe.setEncoding('utf8').on('data', (text) => (said += text));
  await until('the bad network is there', () => said.includes('ready') || network.exitCode !== null);
  if (network.exitCode !== null) throw new Error(said);
  for (const host of hosts) {
    ip('-n', host.name, 'address', 'flush', 'dev', 'eth0');
    ip('-n', host.name, 'address', 'add', `${host.address}/24`, 'dev', 'tun0');
    ip('-n', host.name, 'link', 'set', 'tun0', 'up');
    ip('-n', host.name, 'address', 'add', `${backstage}.${host.number}/24`, 'dev', 'eth0');
  }
  ip('address', 'add', `${backstage}.254/24`, 'dev', bridge);
}

/**
 * `count` hosts on a bad network, each with a node of its own. The test itself reaches them by another, good one.
 * @param bad {loss: percent, delay: ms, seed}
 */
export async function farHostsWithNodes(stage, count, configOf, bad) {
  const nodes = hostsWithNodes(stage, count, configOf);
  await degradeLinks(stage, nodes.map((node) => node.on), nodes, bad);
  return nodes;
}

/** Moves `hosts` to a bad network, and changes the `address` of `nodes` to one that the test reaches directly. */
export async function degradeLinks(stage, hosts, nodes, bad) {
  await spoil(stage, hosts, bad);
  for (const node of nodes) node.address = `${backstage}.${node.on.number}`;
}

/** Another address of the test itself on that network: where a phone was before it changed networks. */
export function addressBefore(last = 253) {
  const address = `${subnet}.${last}`;
  ip('address', 'add', `${address}/24`, 'dev', bridge);
  return address;
}

/** `count` hosts on one bridge, where the test itself is, too. */
export function makeHosts(stage, count) {
  ip('link', 'add', bridge, 'type', 'bridge');
  stage.defer(() => ip('link', 'delete', bridge));
  ip('link', 'set', bridge, 'up');
  ip('address', 'add', `${subnet}.254/24`, 'dev', bridge);
  return Array.from({ length: count }, (_, i) => {
    const host = new Host(i + 1);
    stage.defer(() => host.remove());
    return host;
  });
}

/** A node on `host`, not started. */
export function nodeOn(stage, host, config, options) {
  const http = { address: '0.0.0.0', port: 8080 };
  const node = stage.prepare({ http, ...config }, { ...options, prefix: host.prefix });
  return Object.assign(node, { address: host.address, on: host });
}

/** `count` hosts, each with a node of its own made from `configOf(host, hosts)`, not started. */
export function hostsWithNodes(stage, count, configOf) {
  const hosts = makeHosts(stage, count);
  return hosts.map((host, i) => nodeOn(stage, host, { node: { name: `n${i + 1}` }, ...configOf(host, hosts) }));
}
