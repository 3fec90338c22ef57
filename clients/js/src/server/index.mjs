import { publishBatch, publishOne } from './batch.mjs';
import { Changes } from './changes.mjs';
import { BatchFailed } from './errors.mjs';
import { Nodes } from './nodes.mjs';
import { readEvents } from './reader.mjs';
import { stopRun } from './stop.mjs';
import { signToken } from './token.mjs';
import { readValues, removeValue } from './values.mjs';
import { Writer } from './writer.mjs';

export * from './errors.mjs';

const kOwnTokenMs = 600_000;

/** A backend's way to a cluster. Make one, and share it. All times are seconds. */
export class Client {
  #nodes;
  #changes;
  #options;
  /** @type {{ token: string, until: number } | undefined} */
  #own;

  /**
   * @param {string | URL | readonly (string | URL)[]} nodes Their addresses, or that of a load balancer.
   * @param {ClientOptions} options
   */
  constructor(nodes, options = {}) {
    const { patience = 30, fetch } = options;
    this.#options = options;
    this.#nodes = new Nodes([nodes].flat().map(String), {
      token: () => this.#ownToken(),
      patienceMs: 1000 * patience,
      fetch,
    });
    this.#changes = new Changes(this.#nodes);
  }

  /**
   * A token for a user's pages. It needs `secret`, and asks no node.
   * @param {string | number} user
   * @param {TokenOptions} options
   */
  async token(user, { expires = 3600, claims, ...rights } = {}) {
    const { secret } = this.#options;
    if (!secret) throw new TypeError("token: expected the option secret, with the nodes' jwt.secret");
    const sse = Object.fromEntries(Object.entries(rights).map(([right, patterns]) => [right, [patterns ?? []].flat()]));
    const exp = Math.ceil(Date.now() / 1000 + expires);
    return signToken({ ...this.#options.claims, ...claims, sub: `${user}`, exp, sse }, secret);
  }

  /**
   * Publishes `data` as JSON, once, and gives the event's id. Calls for one channel take effect in order.
   * @param {string} channel
   * @param {unknown} data
   * @param {PublishOptions} options
   */
  async publish(channel, data, { event, id, text = false, key } = {}) {
    const result = await publishOne(this.#changes, { channel, event, id, [text ? 'text' : 'data']: data }, key);
    if (typeof result !== 'string') throw result;
    return result;
  }

  /**
   * Publishes any number of events, each once, and gives their ids. Throws `BatchFailed` if one has none.
   * @param {Iterable<Publication>} events
   * @param {{ key?: string }} options
   */
  async publishMany(events, { key } = {}) {
    const results = await publishBatch(this.#changes, events, key);
    const failure = results.find((result) => typeof result !== 'string');
    if (failure) throw new BatchFailed(results, failure);
    return /** @type {string[]} */ (results);
  }

  /**
   * Removes the value of a channel in a group with `latest`, once, and gives the removal's id.
   * @param {string} channel
   * @param {{ key?: string }} options Another call with the same key and channel removes nothing more.
   */
  remove(channel, { key } = {}) {
    return removeValue(this.#changes, channel, key);
  }

  /**
   * The data of each channel's newest event, by channel. The channels must lie in groups with `latest`.
   * @param {string | readonly string[]} channels
   * @param {{ match?: boolean }} options With `match` the channels are patterns, such as `sensors/*`.
   */
  values(channels, { match } = {}) {
    return readValues(this.#nodes, [channels].flat(), match);
  }

  /**
   * Writes a run, such as a model's answer, and resumes it at any node. Throws `Stopped` if somebody stops it. If the
   * source throws, the run ends as `lost` and that error is thrown here.
   * @param {string} channel
   * @param {Source} source
   * @param {WriteOptions} options
   * @returns {Promise<Written>}
   */
  async write(channel, source, options = {}) {
    return new Writer(this.#nodes, channel, options).write(source);
  }

  /**
   * Stops the channel's run. With `run` only the one of that name, also if it begins within 30 seconds. False if there
   * is nothing to stop.
   * @param {string} channel
   * @param {{ run?: string }} options
   */
  stop(channel, { run } = {}) {
    return stopRun(this.#nodes, channel, run);
  }

  /**
   * Every event from the first step of the loop on, or one named `gap`. It ends when its channels have ended.
   * @param {string | readonly string[]} channels
   * @param {SubscribeOptions} options
   * @returns {AsyncGenerator<Event, void, void>}
   */
  subscribe(channels, options = {}) {
    return readEvents(this.#nodes, [channels].flat(), options);
  }

  async #ownToken() {
    const { token, secret, identity = 'sse-cluster:backend' } = this.#options;
    if (token || !secret) return typeof token === 'function' ? token() : token;
    if (!this.#own || this.#own.until < Date.now()) {
      this.#own = {
        token: await this.token(identity, { publish: '*', subscribe: '*' }),
        until: Date.now() + kOwnTokenMs,
      };
    }
    return this.#own.token;
  }
}

/**
 * @typedef {object} ClientOptions
 * @property {string} [secret] The nodes' `jwt.secret`. It signs users' tokens, and the client's own.
 * @property {string | (() => string | Promise<string>)} [token] The client's own, such as an API key.
 * @property {string} [identity] The name in the token that the client signs for itself.
 * @property {object} [claims] For every token, such as `aud` and `iss`.
 * @property {number} [patience] How long a request is repeated: 30. Nodes know a repeat for 120.
 * @property {typeof fetch} [fetch]
 */

/**
 * @typedef {object} TokenOptions
 * @property {Patterns} [subscribe]
 * @property {Patterns} [publish]
 * @property {Patterns} [end]
 * @property {Patterns} [admin]
 * @property {number} [expires] 3600.
 * @property {object} [claims]
 */

/** @typedef {string | readonly string[]} Patterns */

/**
 * @typedef {object} PublishOptions
 * @property {string} [event] The event's name.
 * @property {string} [id]
 * @property {boolean} [text] `data` is a string, and goes out without the quotes of JSON.
 * @property {string} [key] Another call with the same key and event publishes nothing more.
 */

/**
 * A line of a batch.
 * @typedef {object} Publication
 * @property {string} [channel]
 * @property {readonly string[]} [channels]
 * @property {unknown} [data]
 * @property {string} [text]
 * @property {string} [event]
 * @property {string} [id]
 * @property {boolean} [restricted]
 */

/** @typedef {ReadableStream<any> | AsyncIterable<unknown> | Iterable<unknown>} Pieces */

/**
 * A function gets a signal that is aborted when nobody takes its pieces any more.
 * @typedef {Pieces | PromiseLike<Pieces> | ((signal: AbortSignal) => Pieces | PromiseLike<Pieces>)} Source
 */

/**
 * `text`: readers join the pieces. `json`: each is one event. `events`: a model's event stream, or its SDK's objects.
 * @typedef {'text' | 'json' | 'events'} Format
 */

/**
 * @typedef {object} WriteOptions
 * @property {Format} [format]
 * @property {boolean} [new] Replaces the channel's run.
 * @property {string} [run] A name for `stop`.
 * @property {number} [ttl] How long nodes keep the run after its end.
 * @property {number} [writerTimeout] How long readers wait for a writer that is gone: 10.
 * @property {(error: any) => string} [explain] What readers are told if the source throws.
 */

/** @typedef {{ bytes: number, events: number, id: string }} Written */

/**
 * @typedef {object} SubscribeOptions
 * @property {boolean} [match] The channels are patterns, such as `orders/*`.
 * @property {string} [lastEventId] Begins behind this event, or with `earliest` at the oldest.
 * @property {number} [last] Begins so many events back.
 * @property {AbortSignal} [signal] Ends the loop.
 */

/**
 * @typedef {object} Event
 * @property {string} id
 * @property {string} event Its name: `message` if it has none.
 * @property {string} data
 * @property {string} [channel]
 * @property {'done' | 'lost' | 'stopped'} [ended] Only the end of a run has it.
 */
