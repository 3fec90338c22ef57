// The networks between a backend and its nodes.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { documented } from '../../../tests/harness/documented.mjs';
import { Front, nginxWith } from '../../../tests/harness/fronts.mjs';
import { folder } from '../../../tests/harness/jwks.mjs';
import { scenario } from '../../../tests/harness/stage.mjs';
import { libraryOf } from '../library.mjs';
/** @import { Runtime } from './runtimes.mjs' */

/**
 * @typedef {object} Network
 * @property {string} name
 * @property {(port: number) => string} urlOf The URL by which a backend reaches a port of this network.
 * @property {(stage: object, node: { port: number }) => Promise<{ port: number, ca?: Buffer }>} expose
 *   Puts the network in front of a node. `ca` is the authority that clients must trust.
 */

/** @type {Network} */
export const httpsNginx = {
  name: 'nginx with TLS and HTTP/2',
  urlOf: (port) => `https://localhost:${port}`,
  async expose(stage, node) {
    // The configuration of docs/proxies.md. It is ready even if its node is down, and reports the client's protocol.
    const ready = ['  location / {', '  location = /readyz { return 200 $server_protocol; }\n  location / {'];
    const { port, tls } = await documented(stage, 'nginx', [node], [ready]);
    return { port, ca: tls.ca };
  },
};

/**
 * It buffers whole request bodies, rejects those above 1 MiB, and uses HTTP/1.0 towards the node.
 * @type {Network}
 */
export const defaultNginx = {
  name: 'nginx with its defaults',
  urlOf: (port) => `http://localhost:${port}`,
  expose(stage, node) {
    const location = `location / { proxy_pass http://127.0.0.1:${node.port}; }`;
    const server = (port) => `server { listen 127.0.0.1:${port}; ${location} }`;
    return Front.start(stage, 'nginx', (path, port) => nginxWith(path, 'events {}', server(port)));
  },
};

/** Returns the path of a file with the authorities of `entrances`, or undefined if they use no TLS. */
export function authoritiesFile(stage, entrances) {
  if (!entrances[0].ca) return undefined;
  const path = join(folder(stage), 'authorities.pem');
  writeFileSync(path, entrances.map(({ ca }) => ca).join(''));
  return path;
}

/**
 * Like `libraryOf`, but the SDK reaches each of its nodes through `network`.
 * @param {Runtime} runtime
 * @param {Network} network
 */
function libraryBehind(stage, runtime, network) {
  const exposed = new Map();
  return async (nodes, ...call) => {
    for (const node of nodes) if (!exposed.has(node)) exposed.set(node, network.expose(stage, node));
    const entrances = await Promise.all(nodes.map((node) => exposed.get(node)));
    const start = (file) => {
      const job = JSON.parse(readFileSync(file, 'utf8'));
      writeFileSync(file, JSON.stringify({ ...job, nodes: entrances.map(({ port }) => network.urlOf(port)) }));
      return runtime.startJob(file, authoritiesFile(stage, entrances));
    };
    return libraryOf(stage, start)(nodes, ...call);
  };
}

/**
 * Defines a test for each of `scenes`, which have the form of those in ../scenes.mjs.
 * @param {Runtime} runtime
 * @param {Network} network
 * @param {Record<string, Function>} scenes
 */
export function playBehind(runtime, network, scenes) {
  const name = `${runtime.name}, ${network.name}`;
  for (const [title, scene] of Object.entries(scenes)) {
    const body = (stage) => scene(stage, libraryBehind(stage, runtime, network), name);
    scenario(`${name}: ${title}`, body, { seconds: 90, skip: runtime.skip });
  }
}
