// Every route of the router's table and of the protocol plugins, for tests of rules that apply to all of them.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './process.mjs';

const table = readFileSync(join(root, 'core/api/routes.cc'), 'utf8');
const rows = [...table.matchAll(/Method::(\w+),\s+"([^"*]+)\*?"/g)];
assert.equal(rows.length, table.match(/Verb::/g).length, 'each row of the table is read');

const protocolRoutes = {
  durable: ['GET', 'HEAD', 'POST', 'PUT', 'DELETE'].map((method) => `${method} /v1/stream/{channel}`),
  mercure: [
    'GET /.well-known/mercure',
    'QUERY /.well-known/mercure',
    'POST /.well-known/mercure',
    'GET /.well-known/mercure/subscriptions',
    'GET /.well-known/oauth-protected-resource/.well-known/mercure',
  ],
};
export const protocols = Object.keys(protocolRoutes);
assert.deepEqual(protocols, readdirSync(join(root, 'plugins/protocol')).sort(), 'each protocol plugin has its routes');

/** Each route as its method and path pattern, such as `POST /publish/{channel}`. */
export const routes = [
  ...rows.map(([, method, pattern]) => `${method.toUpperCase()} ${pattern}`),
  ...Object.values(protocolRoutes).flat(),
];

/** Returns the method and path of a request to `route`, with `name` for each parameter. */
export const requestFor = (route, name) => route.replaceAll(/\{\w+\}/g, name).split(' ');
