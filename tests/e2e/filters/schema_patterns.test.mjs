// filter/schema gives a pattern the meaning that it has in JavaScript's Unicode mode, which JSON Schema specifies.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { random } from '../../harness/corpus.mjs';
import { folder } from '../../harness/disk.mjs';
import { call, text } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';

const seed = Number(process.env.SSE_SEED ?? 1);
const next = random(seed);
/** @type {(choices: string[]) => string} */
const pick = (choices) => choices[Math.floor(next() * choices.length)];
/** @type {(min: number, max: number, part: () => string) => string} */
const repeat = (min, max, part) => Array.from({ length: min + Math.floor(next() * (max - min + 1)) }, part).join('');

// The README lists the characters for which \s and the dot differ from JavaScript. They are left out.
const alphabet = [...'aab1_é名 \n.[]^-\\'];
const members = String.raw`a b 1 é \w \W \d \D \s \S \n \[ \] \\ \^ \. \x61 \u00e9 \p{Ll}`.split(' ');

/** @param {number} depth @returns {string} */
function term(depth) {
  const quantifier = pick(['', '', '', '*', '+', '?', '*?', '{2}', '{0,2}']);
  switch (pick(['empty', 'character', 'character', 'class', 'class', 'assertion', depth < 2 ? 'group' : 'class'])) {
    case 'empty':
      return pick(['[]', '[^]', '[^]']) + quantifier;
    case 'character':
      return pick([...members, '.']) + quantifier;
    case 'class':
      return `[${pick(['', '^'])}${repeat(1, 3, () => pick([...members, 'a-z', '[', '.', '\\-']))}]${quantifier}`;
    case 'assertion':
      return pick(['^', '$', '\\b', '\\B']);
    default: {
      const body = `${sequence(depth + 1)}|${sequence(depth + 1)}`;
      return pick([`(${body})${quantifier}`, `(?${pick([':', '=', '!', '<=', '<!'])}${body})`]);
    }
  }
}

const sequence = (/** @type {number} */ depth) => repeat(1, 3, () => term(depth));

scenario(
  `random patterns match the same strings as Node's RegExp (SSE_SEED=${seed})`,
  async (stage) => {
    const candidates = Array.from({ length: 400 }, () => pick(['', '^']) + sequence(0) + pick(['', '$']));
    // These spellings have their POSIX meaning, as the README says.
    const patterns = candidates.filter((pattern) => !pattern.includes('[][') && !pattern.includes('[^][]'));
    const rules = patterns.map((pattern, i) => ({
      channels: [`c${i}`],
      schema: { properties: { matching: { items: { pattern } }, others: { items: { not: { pattern } } } } },
    }));
    const file = join(folder(stage), 'rules.json');
    writeFileSync(file, JSON.stringify({ rules }));
    const node = await stage.node({ filter: ['schema'], schema: { file } });
    const publish = (i, data) => call(node, 'POST', `/publish/c${i}`, { body: JSON.stringify(data), headers: text });
    assert.equal((await publish(0, { matching: ['a'], others: ['a'] })).status, 400);
    for (const [i, pattern] of patterns.entries()) {
      const regex = new RegExp(pattern, 'u');
      const strings = Array.from({ length: 50 }, () => repeat(0, 4, () => pick(alphabet)));
      const data = Object.groupBy(strings, (string) => (regex.test(string) ? 'matching' : 'others'));
      const { status, body } = await publish(i, data);
      assert.equal(status, 200, `${regex} with ${JSON.stringify(data)}: ${body}`);
    }
  },
  { seconds: 90 },
);
