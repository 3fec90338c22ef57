// Requests without a token that stop one byte short of a 1 MiB body, over HTTP/1.1 and HTTP/2.
import http2 from 'node:http2';
import { requestTo, text } from '../../http.mjs';
import { MiB } from '../targets.mjs';
import { Load } from './load.mjs';

const path = '/publish/uploads';
const headers = { ...text, 'content-length': MiB };
const unfinishedBody = Buffer.alloc(MiB - 1, 'x');
const streamsPerConnection = 4;
const retryMs = 2000;

const closed = (emitter) => new Promise((resolve) => emitter.on('error', () => {}).on('close', resolve));

export default class SlowUploads extends Load {
  /** For each protocol, the bodies add up to the node's limit. */
  #uploads = Math.ceil(this.limit / MiB);

  run(target) {
    for (let i = 0; i < this.#uploads; i++) {
      this.repeat(retryMs, () => this.#uploadHttp1(target));
      if (i % streamsPerConnection === 0) this.repeat(retryMs, () => this.#uploadHttp2(target));
    }
  }

  /** The node has received all uploads, and has buffered or rejected some. */
  tookEffect(counts, { metrics }) {
    const sent = counts['HTTP/1.1 sent'] >= this.#uploads && counts['HTTP/2 sent'] >= this.#uploads;
    const rejected = Object.keys(counts).some((what) => / (401|503)$/.test(what));
    return sent && (rejected || metrics.sse_memory_buffered_bytes >= MiB / 2);
  }

  async #uploadHttp1(target) {
    const request = requestTo({ ...target, credentials: undefined }, { method: 'POST', path, headers, agent: false });
    request.on('socket', (socket) => socket.on('secureConnect', () => this.count(target, 'HTTP/1.1 sent')));
    request.on('response', ({ statusCode }) => {
      this.count(target, `HTTP/1.1 ${statusCode}`);
      request.destroy();
    });
    request.write(unfinishedBody);
    await closed(this.track(request));
  }

  async #uploadHttp2(target) {
    const session = this.track(http2.connect(`https://${target.address}:${target.port}`, target.tls));
    session.on('error', () => {}).on('connect', () => this.count(target, 'HTTP/2 sent', streamsPerConnection));
    const streams = Array.from({ length: streamsPerConnection }, () => {
      const stream = session.request({ ':method': 'POST', ':path': path, ...headers });
      stream.write(unfinishedBody);
      return new Promise((resolve) => {
        closed(stream).then(resolve);
        stream.on('response', ({ ':status': status }) => resolve(this.count(target, `HTTP/2 ${status}`)));
      });
    });
    await Promise.all(streams);
    session.destroy();
  }
}
