import { checkChannels, checkEvents, checkOptions, millisecondsOf, warnOnce } from './arguments.mjs';
import { publishBatch, publishOne } from './batch.mjs';
import { Changes } from './changes.mjs';
import { BatchFailed } from './errors.mjs';
import { Nodes } from './nodes.mjs';
import { readEvents } from './reader.mjs';
import { stopRun } from './stop.mjs';
import { claimsOf, signToken } from './token.mjs';
import { readValues, removeValue } from './values.mjs';
import { Writer } from './writer.mjs';

export * from './errors.mjs';

const kOwnTokenMs = 600_000;
const kDefaultRetryMs = 30_000;

/**
 * The server SDK's connection to a cluster. Create one client and reuse it. All durations are in seconds.
 *
 * Every method that sends requests retries them, and throws `Unavailable` if no node accepts them within
 * `retryTimeout`. It throws `Refused` or `Denied` if a node rejects them permanently.
 */
export class Client {
  #nodes;
  #changes;
  #options;
  /** @type {{ token: string, until: number } | undefined} */
  #own;

  /**
   * Throws a `TypeError` for an invalid URL. It does not contact a node.
   * @param {string | URL | readonly (string | URL)[]} nodes The URLs of the nodes, or the URL of a load balancer.
   * @param {ClientOptions} [options]
   */
  constructor(nodes, options) {
    this.#options = checkOptions('Client', options, arguments.length);
    const { retryTimeout, patience, fetch, onRetry } = this.#options;
    this.#nodes = new Nodes([nodes].flat().map(String), {
      token: () => this.#ownToken(),
      retryTimeoutMs: millisecondsOf('retryTimeout', retryTimeout ?? patience) ?? kDefaultRetryMs,
      fetch,
      onRetry: onRetry && ((retry) => void notify(onRetry, retry)),
    });
    this.#changes = new Changes(this.#nodes);
  }

  /** Vue does not wrap objects with their own tag in a reactive proxy, through which private fields are unreachable. */
  get [Symbol.toStringTag]() {
    return 'Client';
  }

  /**
   * Signs a token for a user's browser, without contacting a node. Throws a `TypeError` if the client has no `secret`,
   * or if `user` or `expires` is invalid.
   * @param {string | number | bigint | { toString(): string }} user The user's ID.
   * @param {TokenOptions} [options]
   * @returns {Promise<string>} A JSON Web Token.
   */
  async token(user, options) {
    const { secret, claims } = this.#options;
    if (!secret) throw new TypeError("token: expected the option secret, with the nodes' jwt.secret");
    const own = claimsOf(user, checkOptions('token', options, arguments.length));
    return signToken({ ...claims, ...own }, secret);
  }

  /**
   * Publishes one event. Calls for one channel take effect in the order in which they were made.
   * @param {string} channel
   * @param {unknown} data It is published as JSON, unless `text` is set.
   * @param {PublishOptions} [options]
   * @returns {Promise<string>} The event's ID.
   */
  async publish(channel, data, options) {
    const { event, id, text = false, ...others } = callOptions('publish', options, arguments.length);
    const result = await publishOne(this.#changes, { channel, event, id, [text ? 'text' : 'data']: data }, others);
    if (typeof result !== 'string') throw result;
    return result;
  }

  /**
   * Publishes any number of events. Throws `BatchFailed` if any of them fails.
   * @param {Iterable<Publication>} events
   * @param {KeyOptions} [options]
   * @returns {Promise<string[]>} The ID of each event.
   */
  async publishMany(events, options) {
    checkEvents(events);
    const results = await publishBatch(this.#changes, events, callOptions('publishMany', options, arguments.length));
    const failure = results.find((result) => typeof result !== 'string');
    if (failure) throw new BatchFailed(results, failure);
    return /** @type {string[]} */ (results);
  }

  /**
   * Removes the current value of a channel in a group with `latest`.
   * @param {string} channel
   * @param {KeyOptions} [options]
   * @returns {Promise<string>} The ID of the removal event.
   */
  async remove(channel, options) {
    return removeValue(this.#changes, channel, callOptions('remove', options, arguments.length));
  }

  /**
   * Reads the current values of channels in groups with `latest`.
   * @param {string | readonly string[]} channels
   * @param {ValuesOptions} [options]
   * @returns {Promise<Map<string, string>>} The data of each channel's latest event, by channel.
   */
  async values(channels, options) {
    const checked = callOptions('values', options, arguments.length);
    return readValues(this.#nodes, checkChannels('values', channels, checked.match), checked);
  }

  /**
   * Streams the chunks of `source` to a channel as a run, such as an LLM response. A function is called only after a
   * node has opened the run, and any other source is read at once. Throws `Stopped` if the run is stopped or replaced,
   * and `Lost` if the writer was disconnected for too long. If the source throws, the run ends as `lost` and that error
   * is rethrown.
   * @param {string} channel
   * @param {Source} source
   * @param {WriteOptions} [options]
   * @returns {Promise<Written>} It resolves when the run is complete.
   */
  async write(channel, source, options) {
    return new Writer(this.#nodes, channel, callOptions('write', options, arguments.length)).write(source);
  }

  /**
   * Stops the channel's run.
   * @param {string} channel
   * @param {StopOptions} [options]
   * @returns {Promise<boolean>} False if there is nothing to stop.
   */
  async stop(channel, options) {
    const { run, retryMs } = callOptions('stop', options, arguments.length);
    return stopRun(this.#nodes, channel, run, retryMs);
  }

  /**
   * Yields every event of the channels, or an event named `gap` if some were lost. The subscription starts with the
   * first call of `next`. It ends when the runs of all its channels have ended, or when you call `return`.
   * @param {string | readonly string[]} channels
   * @param {SubscribeOptions} [options]
   * @returns {AsyncGenerator<Event, void, void>}
   */
  subscribe(channels, options) {
    const checked = callOptions('subscribe', options, arguments.length);
    return readEvents(this.#nodes, checkChannels('subscribe', channels, checked.match), checked);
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
 * Checks the options of a method that sends requests, and adds its retry timeout in milliseconds.
 * @template {CallOptions} T
 * @param {import('./arguments.mjs').Method} method
 * @param {T | undefined} options
 * @param {number} count The number of arguments.
 */
function callOptions(method, options, count) {
  const checked = checkOptions(method, options, count);
  return { ...checked, retryMs: millisecondsOf('retryTimeout', checked.retryTimeout) };
}

/**
 * A failing hook must not fail the call that it observes.
 * @param {(retry: Retry) => unknown} onRetry
 * @param {Retry} retry
 */
async function notify(onRetry, retry) {
  try {
    await onRetry(retry);
  } catch (error) {
    warnOnce('onRetry', `onRetry: the function threw ${error}`);
  }
}

/**
 * @typedef {object} ClientOptions
 * @property {string} [secret] The nodes' `jwt.secret`. It signs users' tokens, and the client's own.
 * @property {string | (() => string | Promise<string>)} [token] A token or API key for the client's own requests.
 * @property {string} [identity] The user name in the client's own token. Default: `sse-cluster:backend`.
 * @property {object} [claims] Claims to add to every token, such as `aud` and `iss`.
 * @property {number} [retryTimeout] How long a failed request is retried. Default: 30. Idempotency keys expire after
 *   120 seconds, so later retries can create duplicates.
 * @property {number} [patience] The former name of `retryTimeout`.
 * @property {(retry: Retry) => unknown} [onRetry] Called before each retry or reconnection, for logs and metrics.
 * @property {typeof fetch} [fetch] Replaces the global `fetch`.
 */

/**
 * @typedef {object} Retry
 * @property {import('./errors.mjs').Unavailable} error Why the attempt failed.
 * @property {string} node The URL of the node at which it failed.
 * @property {number} attempt How many attempts in a row have failed, starting at 1.
 * @property {number} delay The seconds until the next attempt.
 */

/**
 * @typedef {object} CallOptions
 * @property {number} [retryTimeout] How long this call retries a failed request. Default: the client's.
 */

/**
 * @typedef {object} TokenOptions
 * @property {Patterns} [subscribe] The channels that the user may subscribe to. Default: none.
 * @property {Patterns} [publish] The channels that the user may publish to. Default: none.
 * @property {Patterns} [end] The channels whose runs the user may end. Default: none.
 * @property {Patterns} [admin] The channels that the user may administer. Default: none.
 * @property {number} [expires] The token's lifetime. Default: 3600.
 * @property {number} [expiresIn] Another name for `expires`.
 * @property {object} [claims] Further claims.
 */

/** @typedef {string | readonly string[]} Patterns */

/**
 * @typedef {object} KeyOptions
 * @property {string} [key] An idempotency key: repeating the call with it has no further effect. Default: random.
 * @property {number} [retryTimeout] How long this call retries a failed request. Default: the client's.
 */

/**
 * @typedef {object} PublishOptions
 * @property {string} [event] The event's name. Default: `message`.
 * @property {string} [id] An ID of your own for the event.
 * @property {boolean} [text] If true, `data` is a string and is published unchanged. Default: false.
 * @property {string} [key] An idempotency key: repeating the call with it has no further effect. Default: random.
 * @property {number} [retryTimeout] How long this call retries a failed request. Default: the client's.
 */

/**
 * One event of a batch. It has either `channel` or `channels`, and either `data` (JSON) or `text`.
 * @typedef {object} Publication
 * @property {string} [channel]
 * @property {readonly string[]} [channels]
 * @property {unknown} [data]
 * @property {string} [text]
 * @property {string} [event]
 * @property {string} [id]
 * @property {boolean} [restricted]
 */

/**
 * @typedef {object} ValuesOptions
 * @property {boolean} [match] If true, the channels are patterns such as `sensors/*`. Default: false.
 * @property {number} [retryTimeout] How long this call retries a failed request. Default: the client's.
 */

/** @typedef {ReadableStream<any> | AsyncIterable<unknown> | Iterable<unknown>} Pieces The chunks of a run. */

/**
 * A function receives a signal that is aborted when its chunks are no longer needed.
 * @typedef {Pieces | PromiseLike<Pieces> | ((signal: AbortSignal) => Pieces | PromiseLike<Pieces>)} Source
 */

/**
 * `text`: subscribers concatenate the events. `json`: each chunk is one event. `events`: the source is a model's
 * Server-Sent Events stream, or the objects that its SDK yields.
 * @typedef {'text' | 'json' | 'events'} Format
 */

/**
 * @typedef {object} WriteOptions
 * @property {Format} [format] How chunks become events. Default: `text`.
 * @property {boolean} [new] If true, the run replaces the channel's previous run. Default: false.
 * @property {string} [run] A name that `stop` can refer to. Default: random.
 * @property {number} [ttl] How long nodes retain the run after it ends. Default: the channel's setting.
 * @property {number} [writerTimeout] How long a disconnected writer has to reconnect. Default: 10.
 * @property {number} [window] How long each request keeps streaming chunks. Default: 0.5.
 * @property {(error: any) => string} [explain] Converts an error of the source into a message for subscribers. By
 *   default they see only the error's type.
 * @property {number} [retryTimeout] How long this call retries without progress. Default: the client's.
 */

/** @typedef {{ bytes: number, events: number, id: string }} Written The size of a run, and the ID of its end. */

/**
 * @typedef {object} StopOptions
 * @property {string} [run] Stops only the run with this name, even if it begins up to 30 seconds later.
 * @property {number} [retryTimeout] How long this call retries a failed request. Default: the client's.
 */

/**
 * @typedef {object} SubscribeOptions
 * @property {boolean} [match] If true, the channels are patterns such as `orders/*`. Default: false.
 * @property {string} [lastEventId] Starts after this event, or at the oldest one for `earliest`.
 * @property {number} [last] Starts with this many past events.
 * @property {AbortSignal} [signal] Ends the subscription.
 * @property {number} [retryTimeout] How long the first connection is retried. Default: the client's.
 */

/**
 * @typedef {object} Event
 * @property {string} id
 * @property {string} event Its name, or `message` if it has none.
 * @property {string} data
 * @property {string} [channel]
 * @property {'done' | 'lost' | 'stopped'} [ended] The outcome, in the final event of a run.
 */
