// A mock model that counts to the number in the prompt, or to 100.
import { ReadableStream } from 'node:stream/web';
import { scheduler } from 'node:timers/promises';
import { MockLanguageModelV3 } from 'ai/test';
/** @import { LanguageModelV3CallOptions, LanguageModelV3StreamResult } from '@ai-sdk/provider' */

/** @param {LanguageModelV3CallOptions} call */
async function* count({ prompt, abortSignal }) {
  const part = prompt.at(-1)?.content.at(-1);
  const text = typeof part === 'object' && part.type === 'text' ? part.text : '';
  const last = Number(text.match(/\d+/) ?? 100);
  try {
    yield { type: 'text-start', id: 't' };
    for (let number = 1; number <= last; number += 1) {
      await scheduler.wait(50, { signal: abortSignal });
      yield { type: 'text-delta', id: 't', delta: `${number} ` };
    }
    yield { type: 'text-end', id: 't' };
    yield { type: 'finish', finishReason: { unified: 'stop' }, usage: { inputTokens: {}, outputTokens: {} } };
  } finally {
    console.log('generation ended');
  }
}

export const model = new MockLanguageModelV3({
  doStream: async (call) => /** @type {LanguageModelV3StreamResult} */ ({ stream: ReadableStream.from(count(call)) }),
});
