// An answer is a run of its chat's channel. Each event is `[run, number, chunk]`: number 0 has the question, and the
// last one has null. So a reader can tell by itself whether it has all of the answer that it waits for.
import { parseJson } from '../refusal.mjs';
import { Lost, Stopped } from '../server/errors.mjs';
import { randomId, sleep } from '../server/nodes.mjs';
import { readEvents } from '../server/reader.mjs';
/** @import { UIMessage, UIMessageChunk } from 'ai' */
/** @import { Client } from '../server/index.mjs' */
/** @import { Nodes } from '../server/nodes.mjs' */
/** @import { AnswerOptions, AnswerSource, ChatRequest } from './index.mjs' */

/**
 * The last message before an answer. `after` is the id of the one before it. A very large `message` is left out.
 * @typedef {{ id?: string, after?: string, message?: UIMessage }} Question
 */

const kLongestQuestion = 100_000;
const kFullPage = 200_000;
const kLookAgainMs = 100;
const kMostLooks = 8;

/**
 * Where the names of a chat's runs are announced, for the tabs that have not asked.
 * @param {string} channel
 */
export const announcementsOf = (channel) => `${channel}/answers`;

/**
 * @param {Client} client
 * @param {string} channel
 * @param {ChatRequest} request
 * @param {AnswerSource} source
 * @param {AnswerOptions} options
 */
export async function write(client, channel, { messages, run = randomId() }, source, options) {
  const last = messages.at(-1);
  const message = JSON.stringify(last ?? null).length <= kLongestQuestion ? last : undefined;
  /** @param {AbortSignal} signal */
  async function* lines(signal) {
    let number = 0;
    yield [run, number++, { id: last?.id, after: messages.at(-2)?.id, message }];
    const chunks = (await source(signal)).getReader();
    try {
      for (let next = await chunks.read(); !next.done; next = await chunks.read()) {
        yield [run, number++, next.value];
        if (next.value.type === 'error') throw new Lost(next.value.errorText);
        if (next.value.type === 'abort') throw new Lost('the call of the model was aborted');
      }
    } finally {
      void chunks.cancel().catch(() => {});
    }
    yield [run, number, null];
  }
  // The answer matters more: a tab that is not told finds it when it loads.
  const announced = client.publish(announcementsOf(channel), run, { text: true }).catch(() => {});
  try {
    await client.write(channel, lines, { ...options, format: 'json', new: true, run });
    return 'done';
  } catch (error) {
    if (error instanceof Stopped) return 'stopped';
    throw error;
  } finally {
    await announced;
  }
}

/**
 * The channel's newest answer, if a node still has its beginning.
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {string} [announced] Is waited for a moment, as its announcement may be quicker than a run.
 * @returns {Promise<{ run: string, question: Question, ended?: string } | undefined>}
 */
export async function findAnswer(nodes, channel, announced) {
  for (let looks = 1; ; looks += 1) {
    const events = await keptEvents(nodes, channel);
    const first = events.map(({ data }) => lineIn(data)).find(([, number]) => number === 0);
    const found = first && { run: first[0], question: first[2], ended: events.at(-1)?.ended };
    if (!announced || found?.run === announced || looks === kMostLooks) return found;
    await sleep(looks * kLookAgainMs);
  }
}

/**
 * @param {Nodes} nodes
 * @param {string} channel
 */
async function keptEvents(nodes, channel) {
  const query = new URLSearchParams({ channel, names: 'true' }); // with names, a poll starts where the run does
  /** @type {{ data: string, ended?: string }[][]} */
  const pages = [];
  for (;;) {
    const { events = [], last_event_id } = (await nodes.request(`/events?${query}`, {})).body;
    pages.push(events);
    if (JSON.stringify(events).length < kFullPage) return pages.flat();
    query.set('last_event_id', last_event_id);
  }
}

/**
 * The chunks of one answer, each once. It waits for the run to begin. Throws `Stopped` or `Lost`.
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {{ run: string, hasBegun: boolean, signal: AbortSignal }} terms
 * @returns {AsyncGenerator<UIMessageChunk, void, void>}
 */
export async function* readAnswer(nodes, channel, { run, hasBegun, signal }) {
  let next = 0;
  let pauseMs = kLookAgainMs / 2;
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), nodes.patienceMs);
  const over = AbortSignal.any([signal, late.signal]);
  try {
    for (let looks = 1; !over.aborted && looks <= kMostLooks;) {
      for await (const { data, ended } of readEvents(nodes, [channel], { signal: over })) {
        if (next > 0 && ended === 'lost') throw new Lost(JSON.parse(data).detail ?? 'the answer has broken off');
        if (next > 0 && ended === 'stopped') throw new Stopped('it was stopped');
        const [name, number, chunk] = lineIn(data);
        // Another run has replaced this one, unless the node is only behind.
        if (name !== run && number === 0 && looks === kMostLooks) throw new Stopped('it was replaced');
        if (name !== run && number === 0) break;
        if (name !== run || number < next) continue;
        if (number > next) break;
        if (chunk === null) return;
        clearTimeout(timer);
        if (next++ > 0) yield chunk;
      }
      // For a run that may not have begun, only the time counts.
      if (hasBegun || next > 0) looks += 1;
      await sleep(pauseMs, over);
      pauseMs = Math.min(1.3 * pauseMs, 1000);
    }
  } finally {
    clearTimeout(timer);
  }
  if (signal.aborted) throw new Stopped('it is read no more');
  throw new Lost(next > 0 ? 'a part of the answer is gone' : `no answer has begun in ${channel}`);
}

/**
 * @param {string} data
 * @returns {any[]}
 */
function lineIn(data) {
  const line = parseJson(data);
  return Array.isArray(line) ? line : [];
}
