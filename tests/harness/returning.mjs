// Many browsers with one stream each: a stream that breaks is opened again at once, one that is refused never is.
import { requestTo, stream } from './http.mjs';
import { until } from './wait.mjs';

export class Returning {
  /** The statuses of streams that were refused. */
  refused = [];
  /** How many streams ended after they had begun, or without any answer. */
  broken = 0;
  #open = new Set();
  #left = false;

  constructor(where, count) {
    Object.assign(this, { where, count });
  }

  /** `count` streams of the channel c at `where`; all are open. */
  static async start(stage, where, count) {
    const crowd = new Returning(where, count);
    stage.defer(() => crowd.#leave());
    for (let n = 0; n < count; n += 1) crowd.#subscribe();
    await until('every stream is open', () => crowd.open === count, 20000);
    return crowd;
  }

  #subscribe() {
    const request = requestTo(this.where, { path: '/subscribe/c', agent: false, headers: stream });
    let status;
    request.on('response', (response) => {
      status = response.statusCode;
      if (status === 200) this.#open.add(request);
      else this.refused.push(status);
      response.on('error', () => {}).resume();
    });
    request.on('error', () => {});
    request.on('close', () => {
      this.#open.delete(request);
      if (this.#left || (status !== undefined && status !== 200)) return;
      this.broken += 1;
      this.#subscribe();
    });
    request.end();
  }

  get open() {
    return this.#open.size;
  }

  /**
   * Kills whichever of two nodes has more streams, and waits until each of its clients has a new stream or was refused.
   * A stream counts as open until the proxy closes it, so the wait first needs all of that node's streams to break.
   */
  async crashBusier(nodes) {
    const streams = await Promise.all(nodes.map((node) => node.metric('sse_stream_subscribers')));
    await nodes[streams[0] >= streams[1] ? 0 : 1].kill();
    await until('every client is back or refused', () => {
      return this.broken >= this.count - Math.min(...streams) && this.open + this.refused.length === this.count;
    });
  }

  #leave() {
    this.#left = true;
    for (const request of this.#open) request.destroy();
  }
}
