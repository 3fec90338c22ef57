// Long polls for about 900 kB of history each, whose responses are never read.
import assert from 'node:assert/strict';
import { ndjson } from '../../http.mjs';
import { pause, until } from '../../wait.mjs';
import { getWithoutReading, send } from '../requests.mjs';
import { MiB } from '../targets.mjs';
import { Load } from './load.mjs';

const pollersPerMiB = 1.5;
const historyEvents = 900;
const data = 'x'.repeat(950);
/** A node shortens its responses when it is short of memory, but not below this size. */
const largeResponseBytes = 16_000;
const holdMs = 20_000;

const channelOf = (target) => `polled/${target.name}`;

export default class SlowPolls extends Load {
  #pollers = Math.round((pollersPerMiB * this.limit) / MiB);

  /** The polls wait on an empty channel until `run` fills it, and always start from the same position. */
  async open(target) {
    const { status, body } = await send(target, 'GET', `/events?channel=${channelOf(target)}`);
    assert.equal(status, 200, body);
    const position = encodeURIComponent(JSON.parse(body).last_event_id);
    const path = `/events?channel=${channelOf(target)}&last_event_id=${position}&wait=2m`;
    for (let i = 0; i < this.#pollers; i++) {
      this.repeat(500, () => this.#poll(target, path));
      await pause(5);
    }
  }

  async run(target) {
    const body = `${JSON.stringify({ channel: channelOf(target), data })}\n`.repeat(historyEvents);
    await until(`${target.name} accepts the history for the polls`, async () => {
      const { status } = await send(target, 'POST', '/publish', { headers: ndjson, body });
      this.count(target, `publish ${status}`);
      return status === 200;
    });
  }

  tookEffect(counts) {
    return counts['poll 200'] >= this.#pollers / 2 && counts['large responses'] >= this.#pollers / 4;
  }

  async #poll(target, path) {
    const response = await getWithoutReading(target, path);
    this.count(target, `poll ${response?.statusCode ?? 0}`);
    if (!response) return;
    this.track(response);
    if (Number(response.headers['content-length']) >= largeResponseBytes) this.count(target, 'large responses');
    if (response.statusCode === 200) await pause(holdMs);
    response.destroy();
  }
}
