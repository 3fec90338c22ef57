// Databases that ordinary roles set up with `sse-cluster sql` and psql.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { PostgresServer, programs } from './postgres_server.mjs';
import { run } from './process.mjs';

export const roleFlags = ['--node-role', 'nodes', '--app-role', 'app'];

/** Starts a server with roles that have no special privileges. */
export async function startServerWithRoles(stage, settings) {
  const server = await PostgresServer.begin(stage, settings);
  await server.sql(['owner', 'nodes', 'app', 'other'].map((role) => `CREATE ROLE ${role} LOGIN;`).join(''));
  return server;
}

/** A database that belongs to the role `owner`. */
export class OwnedDatabase {
  static #count = 0;

  static async create(server, script = '') {
    const database = Object.assign(new this(), { server, name: `shop${(this.#count += 1)}` });
    // Before PostgreSQL 15, every role could create tables in `public`.
    await server.sql(`CREATE DATABASE ${database.name} OWNER owner;\n\\connect ${database.name}
      ALTER SCHEMA public OWNER TO owner; REVOKE CREATE ON SCHEMA public FROM PUBLIC; SET ROLE owner; ${script}`);
    return database;
  }

  url(role) {
    return `postgresql://${encodeURIComponent(role)}@127.0.0.1:${this.server.port}/${this.name}`;
  }

  /** Runs a client program, which may fail. */
  tool(name, role, args = [], input = '') {
    return run([...args, this.url(role)], { program: join(programs, name), input, deadline: 60_000 });
  }

  async #psql(script, role) {
    const result = await this.tool('psql', role, ['-XqAt', '-v', 'ON_ERROR_STOP=1'], script);
    assert.equal(result.code, 0, result.stderr);
    return result;
  }

  /** Returns the rows as text. Rejects if psql exits with an error. */
  async sql(script, role = 'owner') {
    return (await this.#psql(script, role)).stdout.trim();
  }

  /** Runs the output of `sse-cluster sql`, and returns the server's messages. Rejects if psql exits with an error. */
  async setUp(flags = ['--all', ...roleFlags], role = 'owner') {
    const { code, stdout, stderr } = await run(['sql', ...flags]);
    assert.equal(code, 0, stderr);
    return (await this.#psql(stdout, role)).stderr;
  }

  /** The configuration of a node with both plugins. */
  config({ role = 'nodes', schema, ...more } = {}) {
    const url = this.url(role) + (schema ? `?schema=${encodeURIComponent(schema)}` : '');
    return { transport: 'postgres', input: ['postgres'], postgres: { url }, ...more };
  }

  /** Asserts that `node` delivers an event that the role `app` publishes. */
  async assertDelivers(stage, node, schema = 'public') {
    const channel = crypto.randomUUID();
    const reader = await stage.subscribe(node, `/subscribe/${channel}`);
    await this.sql(`SELECT ${schema}.sse_publish('${channel}', '[1]'::jsonb)`, 'app');
    assert.deepEqual(await reader.take(1, 30_000), ['[1]']);
  }
}
