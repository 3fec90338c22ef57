// The wire format of a chat, which Python's `sse_cluster.chat` writes too. Pages and backends of version 0.2.0 use a
// subset of it, so fields may be added but not changed.
//
// A response is a run of the chat's channel. Each event is one line `[run, number, content, extra?]`, numbered from 0,
// so that a reader can verify that it has the whole response:
//
//   [run, 0, prompt]                          the message that the model responds to
//   [run, n, chunk]                           a UIMessageChunk
//   [run, n, error, { fragment, more }]       a part of the JSON of a large chunk; a page of 0.2.0 shows the error
//   [run, n, null, { prompt }]                the response is complete; this `prompt` has no `message`
//
// The run's name is also published to the channel `CHANNEL/answers`, for the tabs that did not request the response.
import { parseJson } from '../refusal.mjs';
import { randomId } from '../server/nodes.mjs';
/** @import { UIMessage } from 'ai' */

/**
 * The last message before a response. After a tool call, that is the assistant message which the response extends.
 * @typedef {object} Prompt
 * @property {string} [id]
 * @property {string} [after] The ID of the message before it.
 * @property {UIMessage} [message] Omitted if it is large. `role` and `states` then identify the saved copy.
 * @property {string} [role]
 * @property {string[]} [states] The `state` of each part, or an empty string.
 */

/** @typedef {{ run: string, number: number, content: any, fragment?: string, more?: boolean, prompt?: Prompt }} Line */

/** The longest JSON of a chunk, in characters. It bounds what a page buffers while it joins fragments. */
export const kMaxChunkLength = 64 << 20;

const kMaxRunLength = 64;
const kLinkedRun = /^([0-9a-f]{20}):(after|continues):(.+)$/;

/** @param {string} channel */
export const announcementsOf = (channel) => `${channel}/answers`;

/**
 * Creates the name for a requested run. The name refers to the run before it, because the name is the one field of a
 * request that every backend passes on.
 * @param {string | undefined} previous The run that the tab showed or requested last.
 * @param {boolean} isContinuation Whether the request sends tool results. Other tabs may send the same request.
 */
export function createRunName(previous, isContinuation) {
  const id = randomId();
  const linked = previous && `${id}:${isContinuation ? 'continues' : 'after'}:${parseRunName(previous).id}`;
  return linked && linked.length <= kMaxRunLength ? linked : id;
}

/**
 * @param {string} run
 * @returns {{ id: string, previousId?: string, isContinuation: boolean }}
 */
export function parseRunName(run) {
  const [, id = run, link, previousId] = kLinkedRun.exec(run) ?? [];
  return { id, previousId, isContinuation: link === 'continues' };
}

/**
 * Whether `run` was requested by a tab that had `previous` as its last run.
 * @param {string} run
 * @param {string | undefined} previous
 */
export function follows(run, previous) {
  return previous !== undefined && parseRunName(run).previousId === parseRunName(previous).id;
}

/**
 * The prompt of a response to `messages`, without the message itself.
 * @param {UIMessage[]} messages
 * @returns {Prompt}
 */
export function summarizePrompt(messages) {
  const last = messages.at(-1);
  return { id: last?.id, after: messages.at(-2)?.id, role: last?.role, states: last?.parts?.map(stateOf) };
}

/** @param {object} part */
export const stateOf = (part) => /** @type {{ state?: string }} */ (part).state ?? '';

/**
 * @param {string} data
 * @returns {Line | undefined} Undefined for any other event, such as `gap` and `end`.
 */
export function parseLine(data) {
  const fields = parseJson(data);
  if (!Array.isArray(fields)) return undefined;
  const [run, number, content, extra] = fields;
  return { ...extra, run, number, content };
}
