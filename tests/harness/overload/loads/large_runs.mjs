// Writers that stream runs of many MiB, one after the other.
import { ndjson, requestTo } from '../../http.mjs';
import { until } from '../../wait.mjs';
import { send } from '../requests.mjs';
import { MiB } from '../targets.mjs';
import { Load } from './load.mjs';

const writersPerNode = 3;
const runBytes = 12 * MiB;
const maxCompletedRuns = 3;
const line = `"${'x'.repeat(4093)}"\n`;
const chunk = Buffer.from(line.repeat(16));

export default class LargeRuns extends Load {
  #nextRun = 0;
  /** By node name: the runs that were opened while the node had room. */
  #firstRuns = {};

  async open(target) {
    const runs = Array.from({ length: writersPerNode }, () => this.#begin(target));
    this.#firstRuns[target.name] = runs;
    for (const { channel } of runs) {
      await until(`${channel} has begun`, async () => {
        const { status, body } = await send(target, 'GET', `/channels/${channel}`);
        return status === 200 && JSON.parse(body).events > 0;
      });
    }
  }

  run(target) {
    for (const first of this.#firstRuns[target.name]) {
      let completed = 0;
      this.repeat(500, async (round) => {
        if ((await this.#write(target, round === 0 ? first : this.#begin(target))) === 200) completed += 1;
        return completed === maxCompletedRuns;
      });
    }
  }

  /** The node has stored chunks, and has then either accepted more than it has room for, or rejected runs. */
  tookEffect(counts, { metrics }) {
    return metrics.sse_channel_bytes >= 2 * MiB && (counts['run 200'] >= writersPerNode || counts['run 503'] >= 1);
  }

  #begin(target) {
    const channel = `run/${this.#nextRun++}`;
    const options = { method: 'PUT', path: `/publish/${channel}`, headers: ndjson, agent: false };
    const run = { channel, request: this.track(requestTo(target, options)) };
    run.finished = new Promise((resolve) => {
      run.request.on('error', () => resolve(0)).on('response', ({ statusCode }) => resolve(statusCode));
    }).then((status) => (run.status = status));
    run.request.write(line);
    return run;
  }

  /** Writes the rest of a run, and returns the status of its response, or 0 after a network error. */
  async #write(target, run) {
    let written = 0;
    await this.repeat(25, () => {
      if (run.status !== undefined || written >= runBytes) return true;
      if (run.request.writableLength > chunk.length) return false;
      run.request.write(chunk);
      written += chunk.length;
      this.count(target, 'bytes', chunk.length);
    });
    run.request.end();
    this.count(target, `run ${await run.finished}`);
    run.request.destroy();
    return run.status;
  }
}
