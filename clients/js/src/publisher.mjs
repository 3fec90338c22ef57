import { PageNodes } from './ai/page_nodes.mjs';
import { browser } from './browser.mjs';
import { nodeUrl } from './endpoint.mjs';
import { warnOfMistakes } from './options.mjs';
import { checkOptions, millisecondsOf, typeOf } from './server/arguments.mjs';
import { publishOne } from './server/batch.mjs';
import { Changes } from './server/changes.mjs';
/** @import { Publisher, PublisherOptions } from './index.mjs' */

const OPTION_NAMES = ['node', 'token', 'withCredentials'];

/**
 * Publishes with a page's credentials. The retries and the order of calls are those of the server SDK.
 * @param {Partial<PublisherOptions>} options
 * @returns {Publisher}
 */
export function createPublisher(options = {}) {
  if (typeOf(options) !== 'an object') {
    throw new TypeError(`publisher: expected options, got ${typeOf(options)}; pass the channel to publish()`);
  }
  warnOfMistakes([], options, OPTION_NAMES);
  const node = new URL('.', nodeUrl(browser, options.node)).href;
  const waitsForPeers = true;
  const changes = new Changes(new PageNodes({ ...options, node }), waitsForPeers);
  return {
    async publish(channel, data, settings) {
      const { event, id, text, key, retryTimeout } = checkOptions('publish', settings, arguments.length);
      const retryMs = millisecondsOf('retryTimeout', retryTimeout);
      const publication = { channel, event, id, [text ? 'text' : 'data']: data };
      const result = await publishOne(changes, publication, { key, retryMs });
      if (typeof result !== 'string') throw result;
      return result;
    },
  };
}
