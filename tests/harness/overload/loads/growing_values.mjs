// A table of current values that keeps growing, in batches that are too small to be rejected for their size.
import { agentFor, ndjson } from '../../http.mjs';
import { send } from '../requests.mjs';
import { Load } from './load.mjs';

const valuesPerBatch = 4;
const data = 'x'.repeat(1900);

export default class GrowingValues extends Load {
  #nextValue = 0;

  run(target) {
    const agent = agentFor(target);
    this.repeat(4, async () => {
      const values = Array.from({ length: valuesPerBatch }, () => ({ channel: `table/${this.#nextValue++}`, data }));
      const body = values.map((value) => JSON.stringify(value)).join('\n');
      const response = await send(target, 'POST', '/publish', { headers: ndjson, body, agent });
      // The response to a batch has a status for each line.
      const hasRejectedLine = response.status === 207 && response.body.includes('"status":503');
      this.count(target, `batch ${hasRejectedLine ? 503 : response.status}`);
    });
  }

  /** The table has grown until the node rejected new values. */
  tookEffect(counts) {
    return counts['batch 200'] >= 50 && counts['batch 503'] >= 1;
  }
}
