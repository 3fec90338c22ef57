// A history that several versions write to one database, and the check that a node serves all of it.
import assert from 'node:assert/strict';
import { cpSync, writeFileSync } from 'node:fs';
import { folder, prepareDisk, sql } from './disk.mjs';
import { sickDisk } from './faults.mjs';
import { call, ndjson, publish } from './http.mjs';
import { until } from './wait.mjs';

/** @typedef {import('./node.mjs').Node} Node */

const channels = ['a', 'b', 'c'];

/**
 * A node on `path` that keeps almost nothing in memory, so that subscribers read from the database.
 * @param {object} stage
 * @param {string} path
 * @param {{ release?: { options: object }, disk?: object, env?: object }} [how] This version's span is 8.
 * @returns {Promise<Node>}
 */
export function readingNode(stage, path, { release, disk, env } = {}) {
  const config = { history: { max_events: 2 }, disk: { path, ...(release ? {} : { index_span: 8 }), ...disk } };
  return prepareDisk(stage, config, release?.options ?? { env });
}

/** The events that the database should hold. */
export class History {
  /** @type {{ number: number, channel: string, data: string }[]} */
  events = [];
  #published = 0;

  /**
   * Publishes `count` events, to each channel in turn.
   * @param {Node} node
   * @param {number} count
   */
  async publish(node, count) {
    const lines = Array.from({ length: count }, () => {
      this.#published += 1;
      return { channel: channels[this.#published % channels.length], data: this.#published };
    });
    const body = lines.map((line) => JSON.stringify(line)).join('\n');
    const response = await call(node, 'POST', '/publish', { body, headers: ndjson });
    const numbers = [...response.body.matchAll(/"id": ?"(\d+)-/g)].map((found) => Number(found[1]));
    assert.equal(numbers.length, count, response.body);
    this.events.push(...lines.map(({ channel, data }, i) => ({ number: numbers[i], channel, data: String(data) })));
  }

  /**
   * @param {Node} node
   * @param {string} channel
   */
  async delete(node, channel) {
    assert.equal((await call(node, 'DELETE', `/channel/${channel}`)).status, 204);
    this.events = this.events.filter((event) => event.channel !== channel);
  }

  /**
   * Makes the running node expire its events up to `number`.
   * @param {Node} node
   * @param {number} number
   */
  async expire(node, number) {
    await node.stop();
    sql(node.events, `UPDATE event SET time = 1 WHERE number <= ${number}`);
    await node.start();
    await until('the events have expired', () => sql(node.events, 'SELECT min(number) FROM event')[0] > number);
    this.events = this.events.filter((event) => event.number > number);
  }

  /**
   * Checks that each channel has exactly its events. Publishes nothing.
   * @param {object} stage
   * @param {Node} node
   */
  async check(stage, node) {
    for (const channel of channels) {
      const expected = this.events.filter((event) => event.channel === channel).map(({ data }) => data);
      const reader = await stage.subscribe(node, `/subscribe/${channel}?last_event_id=earliest`);
      const received = () => reader.events.filter(({ event }) => event !== 'gap').map(({ data }) => data);
      await until(`the last event of ${channel}`, () => received().includes(expected.at(-1)));
      assert.deepEqual(received(), expected);
      reader.close();
    }
  }
}

/**
 * The names of the SQL indexes on the table `event`.
 * @param {Node} node
 * @returns {string[]}
 */
export const indexesOf = (node) =>
  sql(node.events, "SELECT name FROM sqlite_schema WHERE type = 'index' AND tbl_name = 'event' ORDER BY name");

/**
 * Gives the database of a stopped node the schema of version 0.2.0.
 * @param {Node} node
 */
export function revertSchema(node) {
  sql(
    node.events,
    'DROP TABLE index_block',
    'DROP TABLE index_erased',
    'DROP TABLE index_seed',
    'DROP INDEX event_input_key',
    'CREATE INDEX event_channel ON event (channel)',
    'CREATE INDEX event_key ON event (key) WHERE key IS NOT NULL',
  );
}

/**
 * Kills a migrating node before its first write or sync, then before later ones, until a migration completes. After
 * each kill, `release` (if given) and then this version must serve the whole history, and know its idempotency key.
 * @param {object} stage
 * @param {(point: number) => number} nextPoint
 * @param {{ options: object }} [release] Also writes the original database.
 * @returns {Promise<number>} The number of kills.
 */
export async function killDuringMigration(stage, nextPoint, release) {
  const original = folder(stage);
  const history = new History();
  const author = await (await readingNode(stage, original, { release })).start();
  await history.publish(author, 40);
  const publishWithKey = (node) => publish(node, '/publish/keyed', { data: 1 }, { 'idempotency-key': 'order-17' });
  const id = await publishWithKey(author);
  await author.stop();
  if (!release) revertSchema(author);
  // The key must not expire, however long the test takes.
  sql(author.events, 'UPDATE event SET time = time + 3600000000');
  const env = sickDisk({ stage });
  for (let point = 1, kills = 0; ; point = nextPoint(point), kills += 1) {
    const path = folder(stage);
    cpSync(original, path, { recursive: true });
    writeFileSync(env.SICK_DISK, `fatal ${point}`);
    const victim = await readingNode(stage, path, { env });
    victim.spawn();
    await until('the kill or readiness', async () => victim.program.ended || (await victim.probe('/readyz')) === 200);
    const completed = !victim.program.ended;
    await victim.kill();
    for (const version of release ? [release, undefined] : [undefined]) {
      const node = await (await readingNode(stage, path, { release: version })).start();
      await history.check(stage, node);
      assert.equal(await publishWithKey(node), id, `after a kill at write ${point}`);
      if (!version) assert.deepEqual(indexesOf(node), ['event_input_key']);
      await node.kill();
    }
    if (completed) return kills;
  }
}
