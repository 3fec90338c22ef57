import { simulateReadableStream } from 'ai';
import { MockLanguageModelV3 } from 'ai/test';

// A mock model that counts to the number in the prompt, or to 100. Replace this export with a real model.
export const model = new MockLanguageModelV3({
  async doStream({ prompt }) {
    const length = Number(JSON.stringify(prompt.at(-1)?.content).match(/\d{1,4}/) ?? 100);
    const words = Array.from({ length }, (_, index) => `${index + 1} `);
    const usage = {
      inputTokens: { total: 0, noCache: 0, cacheRead: 0, cacheWrite: 0 },
      outputTokens: { total: length, text: length, reasoning: 0 },
    };
    return {
      stream: simulateReadableStream({
        chunkDelayInMs: 100,
        chunks: [
          { type: 'text-start', id: 'text' },
          ...words.map((delta) => ({ type: 'text-delta' as const, id: 'text', delta })),
          { type: 'text-end', id: 'text' },
          { type: 'finish', finishReason: { unified: 'stop', raw: 'stop' }, usage },
        ],
      }),
    };
  },
});
