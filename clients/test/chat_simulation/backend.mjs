// A backend that saves messages as docs/api-ai.md recommends, with a job queue and a mock model.
const decoder = new TextDecoder();

export class Backend {
  saved = [];
  /** Requests that have been sent, and whose run has neither begun nor been abandoned. */
  pending = 0;
  /** For each model call that continues a tool call, the ID of that tool call. */
  continuations = [];
  calls = 0;
  /** Whether the last run ended as `lost`, or saved nothing that a tab could load in its place. */
  hasFailed = false;

  constructor(clock, sdk, cluster, { maxEventBytes, queueMs }) {
    Object.assign(this, { clock, sdk, cluster, maxEventBytes, queueMs });
  }

  /** Calls `onFailure` if the request is rejected or dropped. */
  async post(request, onFailure) {
    const { clock } = this;
    this.pending += 1;
    await clock.sleep(clock.below(300));
    if (clock.oneIn(12)) {
      this.pending -= 1;
      onFailure();
      if (clock.oneIn(3)) return;
      throw new Error('the backend is down');
    }
    const prompt = request.messages.at(-1);
    if (prompt.role === 'user') this.#savePrompt(prompt);
    clock.after(clock.below(this.queueMs), () => this.#respond(request, prompt));
    if (!clock.oneIn(20)) return;
    onFailure();
    throw new Error('a proxy has lost the 202');
  }

  async #respond(request, prompt) {
    const job = { prompt, chunks: [], isPending: true };
    const client = {
      publish: async (_, run, { key }) => this.cluster.announce(run, key),
      write: (_, lines, { run }) => this.#write(job, run, lines),
    };
    const source = () => this.#callModel(job);
    const { maxEventBytes } = this;
    await this.sdk.writeResponse(client, 'chat', request, source, { maxEventBytes }).catch(() => {});
    if (job.isPending) this.pending -= 1;
  }

  async #write(job, run, lines) {
    const { clock, cluster } = this;
    await clock.sleep(clock.below(clock.oneIn(10) ? 8000 : 100));
    const onEnd = (outcome) => {
      this.#saveResponse(job);
      this.hasFailed = outcome === 'lost' || job.chunks.length === 0;
    };
    job.isPending = false;
    this.pending -= 1;
    if (!cluster.begin(run, onEnd)) throw new this.sdk.Stopped('stopped');
    let outcome = 'lost';
    try {
      for await (const line of lines(new AbortController().signal)) {
        if (cluster.open?.name !== run) throw new this.sdk.Stopped('stopped');
        cluster.append(decoder.decode(line));
        if (!JSON.parse(decoder.decode(line))[3]?.more && job.sending) job.chunks.push(job.sending);
        if (job.chunks.at(-1) === job.sending) job.sending = undefined;
      }
      outcome = 'done';
    } finally {
      if (cluster.open?.name === run) cluster.end(outcome);
    }
  }

  #callModel(job) {
    const { clock } = this;
    const { prompt } = job;
    const call = (this.calls += 1);
    if (prompt.role === 'assistant') {
      this.#savePrompt(prompt);
      this.continuations.push(prompt.parts.findLast((part) => part.toolCallId)?.toolCallId);
    }
    const chunks = chunksOf(call, prompt, 1 + clock.below(8), clock.oneIn(prompt.role === 'user' ? 2 : 5));
    const failsAt = clock.oneIn(8) ? clock.below(chunks.length) : -1;
    const pull = async (stream) => {
      await clock.sleep(clock.below(400));
      if (chunks.length === failsAt) throw new Error('the model has failed');
      if (chunks.length === 0) stream.close();
      else stream.enqueue((job.sending = chunks.shift()));
    };
    return new ReadableStream({ pull }, { highWaterMark: 0 });
  }

  #savePrompt(prompt) {
    const at = this.saved.findIndex(({ id }) => id === prompt.id);
    this.saved.splice(at < 0 ? this.saved.length : at, prompt.role === 'user' ? Infinity : 1, prompt);
  }

  /** Saves exactly the chunks that the cluster has accepted. A real backend may be a few chunks ahead after a stop. */
  #saveResponse({ prompt, chunks }) {
    const index = this.saved.findIndex(({ id }) => id === prompt.id);
    if (index < 0 || chunks.length === 0) return;
    const at = prompt.role === 'user' ? index + 1 : index;
    this.saved.splice(at, this.saved[at]?.role === 'assistant' ? 1 : 0, messageOf(prompt, chunks));
  }
}

/** The text of call 3 is `3.0 3.1 …`, so that the checker can recognize a repeated or missing word. */
function chunksOf(call, prompt, words, callsTool) {
  const toolCallId = `tool-${call}`;
  const tool = [
    { type: 'tool-input-available', toolCallId, toolName: 't', input: {} },
    { type: 'tool-output-available', toolCallId, output: 'x'.repeat(1200) },
  ];
  return [
    { type: 'start', messageId: prompt.role === 'user' ? `response-${call}` : prompt.id },
    { type: 'start-step' },
    { type: 'text-start', id: 't' },
    ...Array.from({ length: words }, (_, word) => ({ type: 'text-delta', id: 't', delta: `${call}.${word} ` })),
    { type: 'text-end', id: 't' },
    ...(callsTool ? tool : []),
  ];
}

function messageOf(prompt, chunks) {
  const parts = prompt.role === 'user' ? [] : structuredClone(prompt.parts);
  for (const { type, delta, toolCallId, output } of chunks) {
    if (type === 'start-step') parts.push({ type: 'step-start' });
    if (type === 'text-start') parts.push({ type: 'text', text: '', state: 'streaming' });
    if (type === 'text-delta') parts.at(-1).text += delta;
    if (type === 'text-end') parts.at(-1).state = 'done';
    if (type === 'tool-input-available') parts.push({ type: 'tool-t', toolCallId, state: 'input-available' });
    if (type === 'tool-output-available') Object.assign(parts.at(-1), { output, state: 'output-available' });
  }
  return { id: chunks[0].messageId, role: 'assistant', parts };
}
