// Makes the JavaScript SDK call that a scenario describes, and prints the outcome. job.py does the same for Python.
import { Client } from '../js/src/server/index.mjs';

const say = (what) => console.log(JSON.stringify(what));

async function* piecesFrom(url) {
  try {
    for (;;) {
      const { value, done } = await (await fetch(url)).json();
      if (done) return;
      if (value?.fails) throw new RangeError(value.fails);
      yield value?.bytes ? new Uint8Array(value.bytes) : value;
    }
  } finally {
    say({ closed: true });
  }
}

export async function run({ nodes, settings, method, args, options, source }) {
  try {
    const client = new Client(nodes, settings);
    const result = await client[method](...args, ...(source ? [() => piecesFrom(source)] : []), options);
    for await (const event of method === 'subscribe' ? result : []) say({ event });
    say({ result: result instanceof Map ? Object.fromEntries(result) : result });
  } catch ({ name, message, status, code, results }) {
    say({ error: { name, message, status, code, results: results?.map((each) => each.name ?? 'id') } });
  }
}
