/** Simulates the network and the proxy between the browser and the nodes, including their faults. */
export class Network {
  /** The responses in progress. */
  answers = new Set();
  /** If set, the proxy responds with this status. With 0, requests fail without a response. */
  outage = undefined;
  /** The number of stream requests, which excludes polls. */
  requests = 0;

  /** `holds` is the part of a stream that the proxy buffers until its end: 'nothing', 'body' or 'all'. */
  constructor(clock, cluster, { holds, latencyMs }) {
    Object.assign(this, { clock, cluster, holds, latencyMs });
  }

  breakDown() {
    this.outage = this.clock.pick([0, 404, 500, 502, 521]);
    this.answers.forEach((answer) => answer.end());
    this.clock.after(this.clock.below(8000), () => (this.outage = undefined));
  }

  /** `inPage` runs a call in the page, as soon as the page is running. Returns a function that aborts the request. */
  request(url, method, token, receiver, inPage) {
    const wire = this.clock.wire(this.latencyMs);
    let isAborted = false;
    const pass = (call) => wire(() => inPage(() => isAborted || call()));
    const answer = this.#answer(url.pathname === '/subscribe' ? this.holds : 'nothing', receiver, pass);
    if (url.pathname === '/subscribe') this.requests += 1;
    this.answers.add(answer);
    wire(() => {
      if (!this.answers.has(answer)) return;
      if (this.outage === undefined) return this.clock.pick(this.cluster.nodes).serve(url, method, token, answer);
      if (this.outage) answer.head(this.outage, { 'Content-Type': 'text/html' });
      answer.end();
    });
    return () => {
      isAborted = true;
      answer.die();
    };
  }

  #answer(holds, { onHead, onText, onEnd }, pass) {
    const held = [];
    let head;
    const send = (isHeld, call) => this.answers.has(answer) && (isHeld ? held.push(call) : pass(call));
    const answer = {
      head: (status, headers) => {
        if (this.answers.has(answer)) head = { status, headers: new Map(Object.entries(headers)) };
        send(holds === 'all', () => onHead?.(head));
      },
      write: (text) => send(holds !== 'nothing', () => onText?.(text, head)),
      end: () => {
        for (const call of [...held, () => onEnd?.(head)]) send(false, call);
        answer.die();
      },
      /** Drops the connection without notifying the browser. */
      die: () => {
        this.answers.delete(answer);
        answer.onClose?.();
      },
    };
    return answer;
  }
}
