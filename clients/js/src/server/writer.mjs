import { Backlog } from './backlog.mjs';
import { Refused, Stopped, Unavailable } from './errors.mjs';
import { errorOf } from './failures.mjs';
import { publishPath, randomId, sleep } from './nodes.mjs';
import { Retries } from './retries.mjs';
import { bytesOf, contentTypes } from './pieces.mjs';
/** @import { Source, WriteOptions, Written } from './index.mjs' */
/** @import { Nodes, Reply } from './nodes.mjs' */

const kBeatMs = 400;
const kHurriedBeatMs = 50;
/** How long the next piece of a source that has failed may take to be stored. Half a line never is. */
const kFlushMs = 1000;
/** `fetch` sends no request before the first byte of its body. Nodes pass over these three. */
const kByteOrderMark = new Uint8Array([0xef, 0xbb, 0xbf]);
/** Node keeps a copy of all that it has sent, unless a redirect is an error. Workers do not know that mode. */
const redirect = globalThis.navigator?.userAgent === 'Cloudflare-Workers' ? 'manual' : 'error';

/**
 * Writes one run, by one PUT after the other with the same key. Beside the PUT it asks by HEAD, once in a beat: that
 * tells which bytes need not be kept, and of a stop that a proxy holds back. A silent node is left.
 */
export class Writer {
  #nodes;
  #channel;
  #options;
  #key = randomId();
  #backlog = new Backlog();
  #over = new AbortController();
  #retries;
  /** Whether a node has said that the newest PUT writes. */
  #connected = false;
  /** @type {{ error: unknown, movedAt: number } | undefined} Of the source. */
  #failure;

  /**
   * @param {Nodes} nodes
   * @param {string} channel
   * @param {WriteOptions} options
   */
  constructor(nodes, channel, { format = 'text', run = randomId(), writerTimeout = 10, ...others }) {
    if (!Object.hasOwn(contentTypes, format))
      throw new TypeError(`format: expected text, json or events, got ${format}`);
    if (!/^[\w.:-]{1,64}$/.test(run))
      throw new TypeError('run: expected 1 to 64 letters, digits, and characters of -_.:');
    this.#nodes = nodes;
    this.#channel = channel;
    this.#options = { format, run, writerTimeout, ...others };
    this.#retries = new Retries(nodes);
    this.#backlog.append(kByteOrderMark);
  }

  /**
   * @param {Source} source
   * @returns {Promise<Written>}
   */
  async write(source) {
    void this.#read(source);
    try {
      const { bytes, events, id } = await this.#send();
      return { bytes: bytes - kByteOrderMark.length, events, id };
    } catch (error) {
      const failure = error instanceof Stopped ? undefined : this.#failure;
      this.#over.abort();
      this.#backlog.wake();
      if (failure && error === failure.error) await this.#endAsLost(this.#options.explain ?? explainByType, error);
      else if (isBadBody(error)) await this.#endAsLost(explainRefusal, error);
      throw failure ? failure.error : error;
    }
  }

  /** @param {Source} source */
  async #read(source) {
    const { signal } = this.#over;
    try {
      const pieces = await (typeof source === 'function' ? source(signal) : source);
      let restedAt = performance.now();
      for await (const bytes of bytesOf(pieces, this.#options.format, signal)) {
        const isSecondMark =
          this.#backlog.end === kByteOrderMark.length && kByteOrderMark.every((byte, i) => byte === bytes[i]);
        this.#backlog.append(isSecondMark ? bytes.subarray(kByteOrderMark.length) : bytes);
        while (this.#backlog.isFull && !signal.aborted) await this.#backlog.changed();
        // A source that never waits would keep the network from its turn.
        if (performance.now() - restedAt < kHurriedBeatMs) continue;
        await sleep(0);
        restedAt = performance.now();
      }
      if (!signal.aborted) this.#backlog.finish();
    } catch (error) {
      this.#failure = { error, movedAt: performance.now() };
    }
  }

  async #send() {
    for (;;) {
      const node = this.#nodes.current;
      const attempt = new AbortController();
      const { signal } = attempt;
      this.#connected = false;
      let reply;
      try {
        reply = await Promise.race([this.#put(node, signal), this.#watch(node, signal)]).finally(() => attempt.abort());
        if (reply.status === 200 && reply.body.id) return reply.body;
        this.#recover(reply);
      } catch (error) {
        if (error === this.#failure?.error) throw error;
        await this.#retries.after(node, error, reply?.headers);
      }
    }
  }

  /**
   * Throws, unless the next PUT can follow at once.
   * @param {Reply} refusal
   */
  #recover({ status, body }) {
    // The token has expired, or the source was silent for long.
    if ((status === 401 || status === 408) && this.#connected) return;
    if (status !== 409 || !body.detail?.startsWith('Upload-Offset'))
      throw errorOf(status, { code: body.detail?.includes('new=true') ? 'new-required' : undefined, ...body });
    if (body.bytes < this.#backlog.first) {
      throw new Unavailable(`the node has only ${body.bytes} bytes, and the next ones are not kept here`, status);
    }
    this.#backlog.confirm(body.bytes);
  }

  /**
   * @param {string} node
   * @param {AbortSignal} signal
   */
  async #put(node, signal) {
    const backlog = this.#backlog;
    const { format, run, ttl, writerTimeout } = this.#options;
    // One byte again, so that the request goes out while the source is silent.
    let sent = Math.max(backlog.first, backlog.confirmed - 1);
    const headers = {
      'content-type': contentTypes[format],
      'idempotency-key': this.#key,
      'upload-offset': `${sent}`,
      connection: 'close', // else proxies written in Go keep an early answer until the body ends
    };
    const body = new ReadableStream({
      async pull(stream) {
        while (sent === backlog.end && !backlog.finished && !signal.aborted) await backlog.changed();
        // Never `close` here: a body that ends is a complete answer.
        if (signal.aborted || sent < backlog.first) return stream.error(new Error('the request is given up'));
        if (sent === backlog.end) return stream.close();
        const chunk = backlog.chunkAt(sent);
        sent += chunk.length;
        stream.enqueue(chunk);
      },
    });
    const query = {
      run,
      new: this.#options.new ? 'true' : undefined,
      ttl: timeOf(ttl),
      writer_timeout: timeOf(writerTimeout),
    };
    const url = node + publishPath(this.#channel, query);
    return this.#nodes.attempt(url, { method: 'PUT', headers, body, duplex: 'half', redirect, signal }, 5000, 2e9);
  }

  /**
   * Throws when the PUT is of no more use.
   * @param {string} node
   * @param {AbortSignal} signal
   * @returns {Promise<never>}
   */
  async #watch(node, signal) {
    const silenceMs = Math.min(Math.max(250 * this.#options.writerTimeout, 1000), 10_000);
    const call = { method: 'HEAD', headers: { 'idempotency-key': this.#key } };
    for (let wellAt = performance.now(); ;) {
      await sleep(this.#failure || this.#backlog.isFull ? kHurriedBeatMs : kBeatMs, signal);
      signal.throwIfAborted();
      const url = node + publishPath(this.#channel);
      const { status, headers } = await this.#nodes.attempt(url, call, silenceMs);
      signal.throwIfAborted();
      const state = status === 204 ? (headers.get('writer-state') ?? 'connected') : 'away';
      if (state === 'stopped') throw new Stopped('channel: it has ended', 409);
      if (state === 'connected') {
        wellAt = performance.now();
        this.#onConnected(Number(headers.get('upload-offset')));
      } else if (performance.now() - wellAt > silenceMs) {
        throw new Unavailable(`${node}: the body does not arrive; does a proxy collect it first?`);
      }
    }
  }

  /** @param {number} offset */
  #onConnected(offset) {
    const backlog = this.#backlog;
    this.#connected = true;
    this.#options.new = false; // any other run is a newer one from now on
    this.#retries.reset();
    const hasMoved = offset > backlog.confirmed;
    if (hasMoved) backlog.confirm(offset);
    if (!this.#failure) return;
    if (hasMoved) this.#failure.movedAt = performance.now();
    const isFlushed = Math.max(offset, kByteOrderMark.length) === backlog.end;
    if (isFlushed || performance.now() - this.#failure.movedAt > kFlushMs) throw this.#failure.error;
  }

  /**
   * If this fails, the nodes end the run after the writer's timeout.
   * @param {(error: any) => string} explain
   * @param {unknown} error
   */
  async #endAsLost(explain, error) {
    const detail = await Promise.resolve(error)
      .then(explain)
      .catch(() => explainByType(error));
    const path = publishPath(this.#channel, { end: 'lost', run: this.#options.run, detail: `${detail}`.slice(0, 512) });
    await this.#nodes.request(path, { method: 'POST' }).catch(() => {});
  }
}

/**
 * Without the message, which may hold what readers are not to see.
 * @param {any} error
 */
const explainByType = (error) => `the source has failed: ${error?.name ?? 'Error'}`;

/**
 * Without what the node has got, which may be a model's error.
 * @param {Refused} refusal
 */
const explainRefusal = ({ detail }) => detail.split(', got ')[0];

/** @param {unknown} error */
const isBadBody = (error) => error instanceof Refused && (error.status === 413 || /^(body|event):/.test(error.detail));

/** @param {number | undefined} seconds */
const timeOf = (seconds) => (seconds === undefined ? undefined : `${Math.round(seconds * 1000)}ms`);
