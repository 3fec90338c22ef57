// A signed-in user who behaves like an EventSource, with a TLS and HTTP/2 connection of their own.
import http2 from 'node:http2';
import { parseBlock } from '../stream.mjs';
import { alarm } from '../wait.mjs';
import { privateChannel, sharedChannel } from './targets.mjs';

const defaultRetryMs = 3000;
const admissionTimeoutMs = 30_000;

export class User {
  /** @type {import('../delivery_checker.mjs').Entry[]} The events and gaps of all streams. */
  received = [];
  /** @type {{ node: string, at: number, endedBy?: string }[]} One entry for each stream that a node has accepted. */
  admissions = [];
  /** The reconnection delay that a node has sent last. */
  retryMs = defaultRetryMs;
  #token;
  #lastEventId;
  #session;

  constructor(id, token) {
    this.id = id;
    this.#token = token;
  }

  /** The name of the node that serves this user now, if any. */
  get node() {
    const admission = this.admissions.at(-1);
    return admission?.endedBy ? undefined : admission?.node;
  }

  /**
   * Makes one attempt to subscribe.
   * @param {import('./targets.mjs').Target} target
   * @param {() => void} onClose Called when the attempt has failed, or its stream has ended.
   * @returns {Promise<string>} `admitted`, `memory` for a rejection because of memory, or what else has happened.
   */
  connect(target, onClose) {
    const { promise, resolve } = Promise.withResolvers();
    const session = http2.connect(`https://${target.address}:${target.port}`, target.tls);
    this.#session = session;
    const disarm = alarm(() => session.destroy(new Error('timeout')), admissionTimeoutMs);
    let admission, failure;
    const onError = (error) => (failure ??= error.cause?.code ?? error.code ?? error.message);
    session.on('error', onError);

    const stream = this.#request(session).on('error', onError);
    stream.on('response', ({ ':status': status }) => {
      if (status !== 200) failure = `status ${status}`;
    });
    readBlocks(stream, (block) => {
      if (!admission && block.id !== undefined) {
        admission = { node: target.name, at: Date.now() };
        this.admissions.push(admission);
        disarm();
        resolve('admitted');
      }
      if (!admission && /^: memory\b/m.test(block.raw)) failure = 'memory';
      this.#record(block);
    });
    stream.on('close', () => {
      disarm();
      session.destroy();
      if (admission) admission.endedBy = failure ?? 'end of stream';
      resolve(failure ?? 'closed');
      onClose();
    });
    return promise;
  }

  close() {
    this.#session?.destroy();
  }

  #request(session) {
    return session.request({
      ':path': `/subscribe?channel=${sharedChannel}&channel=${privateChannel(this.id)}`,
      accept: 'text/event-stream',
      'cache-control': 'no-cache',
      pragma: 'no-cache',
      authorization: `Bearer ${this.#token}`,
      ...(this.#lastEventId && { 'last-event-id': this.#lastEventId }),
    });
  }

  #record({ id, retry, event, data }) {
    if (id !== undefined) this.#lastEventId = id;
    if (retry !== undefined) this.retryMs = Number(retry);
    if (event === 'gap') this.received.push({ gap: data, at: Date.now() });
    else if (event === undefined && data !== undefined) this.received.push({ key: parseInt(data, 10) });
  }
}

/** Calls `onBlock` for each block. A rejection may end without an empty line, and its `retry:` still applies. */
function readBlocks(stream, onBlock) {
  let rest = '';
  stream.setEncoding('utf8').on('data', (chunk) => {
    const blocks = (rest + chunk).split('\n\n');
    rest = blocks.pop();
    for (const raw of blocks) onBlock(parseBlock(raw));
  });
  stream.on('end', () => {
    const { raw, retry } = parseBlock(rest);
    if (retry !== undefined) onBlock({ raw, retry });
  });
}
