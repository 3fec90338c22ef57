/** Reads an event stream (WHATWG HTML 9.2.6) from pieces of its text. Keeps `most` characters of a line and of an
 *  event's data, and tells of the latter whether it was cut. */
export class EventParser {
  lastId = '';
  retry = null;
  behindEnd = false; // the last line was that of an event that ends its channel
  #most;
  #rest = '';
  #afterCr = false;
  #id = '';
  #type = '';
  #data = null;
  #cut = false;
  #reason;
  #naming = {}; // `channels` and `identity` of the event that has begun

  constructor({ most = Infinity, lastId = '' } = {}) {
    [this.#most, this.#id, this.lastId] = [most, lastId, lastId];
  }

  /** Calls each({id, type, data, cut, reason}) for the events that end in `piece`. Only the end of a channel has a
   *  `reason`, from the comment `: ended done`, which no publisher can write. With `?names=true` and
   *  `?identities=true`, events also have `channels` and `identity`, and `each` gets {had} and {current}. */
  feed(piece, each) {
    const text = this.#afterCr && piece.startsWith('\n') ? piece.slice(1) : piece;
    if (piece) this.#afterCr = piece.endsWith('\r');
    const lines = text.split(/\r\n|\n|\r/);
    lines[0] = this.#rest + lines[0];
    this.#rest = this.#bounded(lines.pop());
    for (const line of lines) this.#take(line, each);
  }

  #bounded(text) {
    if (text.length <= this.#most) return text;
    this.#cut = true;
    return text.slice(0, this.#most);
  }

  #take(line, each) {
    this.behindEnd = line === '' && this.#reason !== undefined;
    if (line === '') return this.#dispatch(each);
    const [, field, value = ''] = line.match(/^([^:]*)(?:: ?([^]*))?$/);
    if (field === 'data') this.#data = this.#bounded(this.#data === null ? value : `${this.#data}\n${value}`);
    else if (field === 'event') this.#type = value;
    else if (field === 'id' && !value.includes('\0')) this.#id = value;
    else if (field === 'retry' && /^\d+$/.test(value)) this.retry = Number(value);
    else if (field === '') this.#comment(value, each);
  }

  #comment(comment, each) {
    const [word, text = ''] = comment.split(/ ([^]*)/);
    const vector = () => Object.fromEntries([...text.matchAll(/(\d+)-(\w+)/g)].map(([, n, origin]) => [origin, +n]));
    if (word === 'ended' && text) this.#reason = text;
    else if (word === 'channel') (this.#naming.channels ??= []).push(text);
    else if (word === 'identity') this.#naming.identity = vector();
    else if (word === 'had' || word === 'current') each({ [word]: vector() });
  }

  #dispatch(each) {
    const type = this.#type || 'message';
    const event = { id: this.#id, type, data: this.#data, cut: this.#cut, reason: this.#reason, ...this.#naming };
    this.lastId = this.#id;
    [this.#type, this.#data, this.#cut, this.#reason, this.#naming] = ['', null, false, undefined, {}];
    // The node's own word for positions is no event.
    if (event.data !== null && event.type !== 'sse-cluster-position') each(event);
  }

  /** The stream broke: what was begun is forgotten, what was learned stays. */
  broken() {
    [this.#rest, this.#type, this.#data, this.#cut, this.#afterCr] = ['', '', null, false, false];
    [this.#id, this.#reason, this.behindEnd, this.#naming] = [this.lastId, undefined, false, {}];
  }
}

/** What a node answered that is no success; `status` 0: there was no answer. */
export class Refusal extends Error {
  constructor(status, detail) {
    super(detail);
    this.status = status;
  }
}

/** What a problem document says, or else the status. */
export async function refusal(answer) {
  const text = await answer.text().catch(() => '');
  let detail;
  try {
    detail = JSON.parse(text).detail;
  } catch {
    // A proxy's page.
  }
  return new Refusal(answer.status, String(detail || `the node answered ${answer.status}`).slice(0, 500));
}

const kForNow = [429, 502, 503, 504];
const kFirstRetry = 2000;
const kMostRetry = 30_000;

/** The answer that `asked` brings, if it is a stream; null for 204. */
async function streamOf(asked) {
  const answer = await asked;
  if (answer.status === 204) return null;
  if (answer.status !== 200) throw await refusal(answer);
  if (/^text\/event-stream\b/.test(answer.headers.get('Content-Type') ?? '')) return answer;
  throw new Refusal(200, 'the answer is no event stream');
}

/** Follows a stream as EventSource does: opens it, and again after `retry` from the last id, until `signal` aborts or
 *  the node refuses for good, which is thrown. `ask(lastId)` makes the request. `tell` hears "connecting", "open", and
 *  before each wait "ended" or "no answer", with the milliseconds and what went wrong; `each` hears the events, and
 *  `moved` the newest id whenever something has come. Returns true when all channels have ended. Unless the stream is
 *  of a `single` channel, only a 204 says so: it may have broken behind the end of one of them. */
export async function follow({ parser, signal, ask, tell, each, single = false, moved = () => {} }) {
  for (let failures = 0; !signal.aborted;) {
    tell('connecting');
    let problem;
    const answer = await streamOf(ask(parser.lastId)).catch((error) => {
      if (error instanceof Refusal && !kForNow.includes(error.status)) throw error;
      problem = error;
    });
    if (answer === null) return !signal.aborted;
    failures = answer ? 0 : failures + 1;
    if (answer) {
      // A browser throws away what a page has not read when the connection breaks, the first position too.
      parser.lastId ||= answer.headers.get('Last-Event-ID') ?? '';
      tell('open');
      await readAll(answer.body, (text) => (parser.feed(text, each), moved(parser.lastId)));
      const { behindEnd } = parser;
      parser.broken();
      if (behindEnd && single) return true;
      if (behindEnd) continue;
    }
    if (signal.aborted) return;
    const wait = Math.min(kMostRetry, (parser.retry ?? kFirstRetry) * 2 ** Math.max(0, failures - 1));
    tell(answer ? 'ended' : 'no answer', wait, problem);
    if (!signal.aborted) await pause(wait, signal);
  }
}

async function readAll(body, take) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (;;) {
    // Broken or stopped: what follows is the same as after an orderly end.
    const { done, value } = await reader.read().catch(() => ({ done: true }));
    if (done) return;
    take(value);
  }
}

function pause(ms, signal) {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    signal.addEventListener('abort', () => (clearTimeout(timer), resolve()), { once: true });
  });
}
