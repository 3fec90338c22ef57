import { subscribe } from '../index.mjs';
import { Denied } from '../server/errors.mjs';
import { readEvents } from '../server/reader.mjs';
import { stopRun } from '../server/stop.mjs';
import { PageNodes } from './page_nodes.mjs';
import { announcementsOf, parseLine } from './protocol.mjs';
import { warn } from './validation.mjs';
/** @import { TransportOptions } from './index.mjs' */
/** @import { Prompt } from './protocol.mjs' */

/**
 * What one node knows of a channel's newest run. A node that lags behind reports an earlier run.
 * @typedef {object} RunStatus
 * @property {string} [run] Undefined if the node has no line of a response.
 * @property {string} [ended] The outcome, if the run has ended.
 * @property {Prompt} [prompt] Only a complete response repeats its prompt at the end.
 */

/**
 * @param {{ data: string, ended?: string }[]} events The last two events of a channel.
 * @returns {RunStatus}
 */
export function statusOf(events) {
  const line = events.flatMap(({ data }) => parseLine(data) ?? []).at(-1);
  return { run: line?.run, ended: events.at(-1)?.ended, prompt: line?.prompt };
}

/** All requests that a page sends to the cluster for one chat. The simulation replaces this class. */
export class ChatChannel {
  #options;
  #nodes;

  /**
   * @param {string} name
   * @param {TransportOptions} options
   */
  constructor(name, { node, token, withCredentials }) {
    if (!node) throw new TypeError("ClusterTransport: expected the option node, such as 'https://events.example.org'");
    this.name = name;
    this.#options = { node, token, withCredentials };
    this.#nodes = new PageNodes(this.#options);
  }

  /**
   * Fetches only the last two events, however long the response is.
   * @param {AbortSignal} [signal]
   */
  async status(signal) {
    const query = new URLSearchParams({ channel: this.name, last: '2' });
    const { body } = await this.#nodes.request(`/events?${query}`, { signal });
    return statusOf(body.events ?? []);
  }

  /**
   * The events of the channel's run, from its beginning unless `last` is set.
   * @param {{ signal: AbortSignal, last?: number }} options
   */
  events(options) {
    return readEvents(this.#nodes, [this.name], options);
  }

  /** @param {string} [run] */
  async stop(run) {
    try {
      await stopRun(this.#nodes, this.name, run);
    } catch (error) {
      if (!(error instanceof Denied && error.detail.includes('http.cors.origins'))) throw error;
      const origin = globalThis.location?.origin ?? 'ORIGIN';
      const remedy = `In development, run: sse-cluster dev --http.cors.origins ${origin}`;
      error.message = `the node does not let this page stop a response (${error.detail}). ${remedy}`;
      throw error;
    }
  }

  /**
   * Subscribes to the names of new runs, beginning with the newest so far.
   * @param {(run: string) => void} onRun
   * @param {() => void} onGap Called if announcements were lost.
   * @returns {() => void} Unsubscribes.
   */
  watch(onRun, onGap) {
    const announcements = subscribe(announcementsOf(this.name), { ...this.#options, resume: false, last: 1 });
    announcements.onmessage = ({ data }) => onRun(data);
    announcements.ongap = onGap;
    announcements.finished.catch((error) => warn(`the chat cannot show responses of other tabs: ${error.message}`));
    return () => announcements.close();
  }
}
