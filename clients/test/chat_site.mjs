// A chat application for tests: a backend whose model says what the test tells it, and tabs with a real `Chat`.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { until } from '../../tests/harness/wait.mjs';
import * as currentChat from '../js/src/ai/index.mjs';
import { Client } from '../js/src/server/index.mjs';
import { here, urlOf } from './library.mjs';

/** `require` for each version of the AI SDK. */
export const sdks = { 6: createRequire(`${here}/../../tests/`), 7: createRequire(`${here}/`) };

export const message = (role, text, id = text) => ({ id, role, parts: [{ type: 'text', text }] });
export const start = (messageId) => ({ type: 'start', messageId });
export const words = (delta) => [
  { type: 'text-start', id: 't' },
  { type: 'text-delta', id: 't', delta },
];
export const toolCall = (toolCallId) => [
  { type: 'start-step' },
  { type: 'tool-input-available', toolCallId, toolName: 't', input: {} },
];

/** Long texts are shown by their length, so that a failed assertion stays readable. */
function textOf({ parts }) {
  const texts = parts.map((part) => part.text ?? part.output ?? part.url ?? '');
  return texts.map((text) => (text.length > 100 ? `<${text.length}>` : text)).join('');
}

export class Site {
  /** One for each request: `{ request, outcome, isModelCalled, say, stream }`. */
  responses = [];
  isDown = false;
  /** If set, requests wait for this promise before the backend calls `writeAnswer`. */
  queue = undefined;
  /** What `load` returns in the tabs that have it. */
  saved = [];
  writeOptions = {};
  /** The packages of the pages and of the backend. */
  page = currentChat;
  backend = { ...currentChat, Client };

  constructor(stage, node, sdk = sdks[7]) {
    Object.assign(this, { stage, node: urlOf(node), sdk, client: new Client(urlOf(node)) });
  }

  load = async () => structuredClone(this.saved);

  /** Each request gets a client of its own, as in another process. */
  post = async (_, { body }) => {
    if (this.isDown) return new Response('down', { status: 500 });
    const request = JSON.parse(body);
    const response = { request, say: (...chunks) => chunks.flat().forEach((chunk) => response.stream.enqueue(chunk)) };
    const chunks = new ReadableStream({ start: (stream) => (response.stream = stream) });
    const source = () => {
      response.isModelCalled = true;
      return chunks;
    };
    const client = new this.backend.Client(this.node);
    const write = () => this.backend.writeAnswer(client, 'c', request, source, this.writeOptions);
    response.outcome = (this.queue?.then(write) ?? write()).catch(() => 'lost');
    this.responses.push(response);
    // Otherwise the writer would retry for 30 seconds after the node has stopped.
    this.stage.defer(async () => {
      response.stream.error(new Error('the test is over'));
      if (response.isModelCalled) await response.outcome;
    });
    return new Response(null, { status: 202 });
  };

  /** Holds back the following requests. Returns the function that releases them. */
  hold() {
    let release;
    this.queue = new Promise((resolve) => (release = resolve));
    return release;
  }

  /** Each tab first reads the last announcement on a stream of its own, and then moves to the shared stream. */
  async areListening(tabs) {
    const metrics = await (await fetch(`${this.node}/metrics`)).text();
    const opened = Number(metrics.match(/^sse_stream_opened_total (\d+)/m)[1]);
    return opened > tabs.length && /^sse_stream_subscribers 1$/m.test(metrics);
  }

  response(index) {
    return until('the backend receives a request', () => this.responses[index]);
  }

  /** The response of the model call with this index. Requests that were rejected as duplicates do not count. */
  modelCall(index) {
    return until('the model is called', () => this.responses.filter((each) => each.isModelCalled)[index]);
  }

  transport(options) {
    return new this.page.ClusterTransport({ node: this.node, channel: (id) => id, fetch: this.post, ...options });
  }

  open(messages = [], transport = this.transport(), options = {}) {
    const chat = new (this.sdk('@ai-sdk/react').Chat)({
      id: 'c',
      messages,
      transport,
      sendAutomaticallyWhen: this.sdk('ai').lastAssistantMessageIsCompleteWithToolCalls,
      onToolCall: ({ toolCall: { toolCallId } }) =>
        void chat.addToolOutput({ tool: 't', toolCallId, output: toolCallId }),
      ...options,
    });
    let updates = 0;
    chat.setMessages = (change) => {
      updates += 1;
      chat.messages = change(chat.messages);
    };
    // The transport calls setMessages to read the messages, and again when it has decided what to show.
    const settled = () => until('the tab has handled the last response', () => updates >= 2);
    const leave = transport.follow(chat);
    this.stage.defer(leave);
    const shown = () => [...chat.messages.map(textOf), chat.status].join('|');
    const shows = (text) =>
      until('the texts', () => shown() === text, 20_000).catch(() => assert.equal(shown(), text, chat.error));
    return { chat, transport, leave, shows, settled, send: (text) => void chat.sendMessage(message('user', text)) };
  }

  /** A tab that has sent `q`, and shows the first word of the response. */
  async streaming(tab = this.open()) {
    tab.send('q');
    const response = await this.response(0);
    response.say(start('a'), words('one'));
    await tab.shows('q|one|streaming');
    return { tab, response };
  }
}
