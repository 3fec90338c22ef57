// Compares what readers receive from Redis with a plain scan of a model. The log mixes entries, packs and batches, and
// its index has tiny spans. SSE_SEED selects other random operations.
import assert from 'node:assert/strict';
import { pick, randomOf } from '../../harness/chaos.mjs';
import { call, ndjson, text } from '../../harness/http.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { countStored, keysOf, publishLines, switchedToBatches } from '../../harness/redis_batches.mjs';
import { put } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const seed = Number(process.env.SSE_SEED ?? 1);
const names = ['a/1', 'a/2', 'a/3', 'b/1', 'b/2', 'b/3'];
const clientPath = (channel) => `/channel/${encodeURIComponent(channel)}/client/ann`;

class Model {
  /** The events in the log's order. `channels` loses those that are deleted, and is undefined for a broadcast. */
  events = [];
  runs = [];
  #count = 0;
  #random = randomOf(seed);

  constructor(stage, server) {
    Object.assign(this, { stage, server, nodes: [] });
  }

  #below = (limit) => Math.floor(this.#random() * limit);
  #pick = (list) => pick(this.#random, list);
  #channels = (most) => [...new Set(Array.from({ length: 1 + this.#below(most) }, () => this.#pick(names)))];
  #data = () => `<${(this.#count += 1)}>`;

  async #publishBatch(node) {
    const line = () => ({ channels: this.#channels(this.#random() < 0.2 ? 3 : 1), text: this.#data() });
    const lines = Array.from({ length: 1 + this.#below(25) }, line);
    const ids = await publishLines(node, lines, { 'idempotency-key': `key-${this.#count}` });
    this.events.push(...lines.map(({ channels, text: data }, i) => ({ channels, data, id: ids[i] })));
  }

  async #publishOne(node, path, event) {
    const data = this.#data();
    const response = await call(node, 'POST', path, { body: data, headers: text });
    assert.equal(response.status, 200, response.body);
    this.events.push({ ...event, data, id: response.json().id });
  }

  async #writeRun(node) {
    const channel = `run/${this.#count}`;
    const chunks = Array.from({ length: 2 + this.#below(20) }, this.#data);
    assert.equal((await put(node, `/publish/${channel}`, `${chunks.join('\n')}\n`, ndjson)).status, 200);
    this.runs.push(channel);
    this.events.push(...chunks.map((data) => ({ channels: [channel], data })));
  }

  async #delete(node) {
    const channel = this.#pick(names);
    assert.equal((await call(node, 'DELETE', `/channel/${encodeURIComponent(channel)}`)).status, 204);
    for (const event of this.events) event.channels = event.channels?.filter((name) => name !== channel);
  }

  async write(steps) {
    for (let i = 0; i < steps; i += 1) {
      const [node, choice, channel] = [this.#pick(this.nodes), this.#below(20), this.#pick(names)];
      if (choice === 0) await this.#delete(node);
      else if (choice === 1) await this.#publishOne(node, '/channel', {});
      else if (choice === 2) await this.#publishOne(node, clientPath(channel), { channels: [channel], client: 'ann' });
      else if (choice <= 5) await this.#writeRun(node);
      else await this.#publishBatch(node);
    }
  }

  /** Overwrites a byte of some blocks, and deletes others. */
  async damageBlocks() {
    const blocks = await keysOf(this.server, 'block');
    assert.ok(blocks.length > 10, 'reads go through blocks');
    for (let i = 0; i < 8; i += 1) {
      const key = this.#pick(blocks);
      const offset = this.#below(Number(await this.server.cli('strlen', key)));
      await (i % 4 === 0 ? this.server.cli('del', key) : this.server.cli('setrange', key, String(offset), '?'));
    }
  }

  /** Returns a random subscription, and the events that it must receive. */
  #randomQuery() {
    const kind = this.#pick(['names', 'client', 'run', 'pattern', 'last']);
    const channels = kind === 'run' ? [this.#pick(this.runs), names[0]] : this.#channels(kind === 'client' ? 1 : 3);
    const isWanted = (name) => (kind === 'pattern' ? name.startsWith('a/') : channels.includes(name));
    const matches = (event) => (event.channels?.some(isWanted) ?? true) && (!event.client || kind === 'client');
    const paths = { pattern: '/subscribe?match=a/*&', client: `${clientPath(channels[0])}?` };
    const path = paths[kind] ?? `/subscribe?${channels.map((name) => `channel=${name}&`).join('')}`;
    if (kind === 'last') {
      const last = 1 + this.#below(150);
      return { path: `${path}last=${last}`, expected: this.events.filter(matches).slice(-last) };
    }
    const start = kind === 'run' ? -1 : this.#below(this.events.length - 1);
    const id = this.events[start]?.id;
    const expected = this.events.slice(id ? start + 1 : 0).filter(matches);
    return { path: `${path}last_event_id=${id ?? 'earliest'}`, expected };
  }

  async check(when, queries) {
    const [data, channels] = [this.#data(), [...names, 'end']];
    const [id] = await publishLines(this.nodes[0], [{ channels, text: data }]);
    this.events.push({ channels, data, id });
    // A node has every deletion once it has the event after it.
    for (const node of this.nodes) await this.#read(node, '/subscribe/end?last_event_id=earliest', data);
    for (let i = 0; i < queries; i += 1) {
      const { path, expected } = this.#randomQuery();
      const received = await this.#read(this.#pick(this.nodes), path, data);
      const missing = JSON.stringify(expected.find((event) => !received.includes(event.data)));
      const message = `seed ${seed}, ${when}: ${path}; the first missing event is ${missing}`;
      assert.deepEqual(
        received,
        expected.map((event) => event.data),
        message,
      );
    }
  }

  async #read(node, path, lastData) {
    const reader = await this.stage.subscribe(node, path, { raw: true });
    await until(`the last event of ${path}`, () => reader.datas.includes(lastData));
    reader.close();
    return reader.datas.filter((data) => data.startsWith('<'));
  }
}

scenario(
  'pages match a plain scan across the switch to batches, deletions, restarts and damaged blocks',
  async (stage) => {
    const server = await redisServer(stage, []);
    const model = new Model(stage, server);
    const start = (redis) =>
      redisNodes(stage, 1, { history: { max_events: 1 }, redis: { servers: [server.address], ...redis } });
    model.nodes = await start({ batch: false, pack: true, index_span: 8 });
    await model.write(40);
    await model.check('before the switch', 5);
    assert.equal(await server.cli('hget', '{sse}:head', 'format'), '2');

    model.nodes.push(...(await start({ batch: true, index_span: 13 })));
    await model.write(10);
    await switchedToBatches(model.nodes);
    for (let round = 0; round < 3; round += 1) {
      await model.write(30);
      await model.check(`round ${round}`, 15);
      await model.damageBlocks();
      await model.check(`round ${round}, with damaged blocks`, 15);
      await model.nodes[round % 2].restart();
      await model.check(`round ${round}, after a restart`, 15);
    }
    const repairs = await Promise.all(model.nodes.map((node) => node.metric('sse_log_index_repairs_total')));
    assert.ok(repairs[0] + repairs[1] > 0);
    const kept = model.events.filter(({ channels }) => channels?.length !== 0).length;
    await until('exactly the deleted events are erased', async () => (await countStored(server, 'data: <')) === kept);
  },
  { seconds: 180 },
);
