// The entry of the package. Importing it does nothing, so a server may render the page.
import { subscribe as subscribeAt } from './events.mjs';

export function subscribe(channels, options) {
  if (!options?.node) throw new TypeError("subscribe: expected the option node, such as 'https://events.example.org'");
  return subscribeAt(channels, { ...options, node: String(options.node).replace(/\/?$/, '/') });
}
