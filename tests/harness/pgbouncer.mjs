// PgBouncer in front of a test's PostgreSQL server.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from './ports.mjs';
import { asServerUser, loopback, serverFolder } from './postgres_server.mjs';
import { Program } from './process.mjs';
import { until } from './wait.mjs';

/** @typedef {import('./postgres_server.mjs').Host} Host */
/** @typedef {{ port: number, on?: Host }} Target */

const program = process.env.SSE_PGBOUNCER_BIN || '/usr/sbin/pgbouncer';

export class PgBouncer {
  /**
   * Every client is logged in as `user`.
   * @param {import('./stage.mjs').Stage} stage
   * @param {Target} server
   * @param {{ user: string, database?: string, mode?: 'session' | 'transaction', on?: Host }} options
   */
  static async start(stage, server, { user, database = 'postgres', mode = 'transaction', on = loopback }) {
    const file = join(serverFolder(stage), 'pgbouncer.ini');
    const pooler = Object.assign(new PgBouncer(), { user, database, mode, on, file, port: await freePort() });
    pooler.#configure(server);
    pooler.program = new Program([file], { program, prefix: [...on.prefix, ...asServerUser] });
    stage.defer(() => {
      pooler.program.signal('SIGKILL');
      return pooler.program.exited;
    });
    await pooler.#logged('process up', 0);
    return pooler;
  }

  /** Makes new transactions wait until `moveTo` is called. */
  pause() {
    return this.#signal('SIGUSR1');
  }

  /** Switches to another server. Idle clients keep their connections. @param {Target} server */
  async moveTo(server) {
    this.#configure(server);
    await this.#signal('SIGHUP');
    await this.#signal('SIGUSR2');
  }

  /** @param {Target} server */
  #configure({ port, on = loopback }) {
    const lines = [
      '[databases]',
      `${this.database} = host=${on.address} port=${port} user=${this.user}`,
      '[pgbouncer]',
      `listen_addr = ${this.on.address}`,
      `listen_port = ${this.port}`,
      'unix_socket_dir =',
      'auth_type = any',
      `pool_mode = ${this.mode}`,
      // The default would add 15 seconds to every outage.
      'server_login_retry = 1',
    ];
    writeFileSync(this.file, `${lines.join('\n')}\n`);
  }

  /** @param {string} name */
  #signal(name) {
    const offset = this.program.output.length;
    this.program.signal(name);
    return this.#logged(name, offset);
  }

  /** @param {string} text @param {number} offset */
  #logged(text, offset) {
    return until(`PgBouncer logs "${text}"`, () => {
      assert.ok(!this.program.ended, `PgBouncer has exited:\n${this.program.output}`);
      return this.program.output.includes(text, offset);
    });
  }
}
