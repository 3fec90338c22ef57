/** @import { UIMessage } from 'ai' */

/** @type {Map<string, UIMessage[]>} */
const chats = new Map(); // replace with your database

/** @param {string} channel */
export function loadMessages(channel) {
  return [...(chats.get(channel) ?? [])];
}

/**
 * Appends the prompt or updates its saved copy, and returns the messages up to it.
 * @param {string} channel
 * @param {UIMessage} prompt
 */
export function savePrompt(channel, prompt) {
  const messages = loadMessages(channel);
  const index = messages.findIndex(({ id }) => id === prompt.id);
  const history = [...(index < 0 ? messages : messages.slice(0, index)), prompt];
  // An edit or a regeneration removes the later messages. Tool results that arrive late must not.
  const later = prompt.role === 'user' ? [] : messages.slice(history.length);
  chats.set(channel, [...history, ...later]);
  return history;
}

/**
 * Saves the response next to its prompt, because the user may have sent another prompt in the meantime.
 * @param {string} channel
 * @param {UIMessage} prompt
 * @param {UIMessage} response
 */
export function saveResponse(channel, prompt, response) {
  const messages = loadMessages(channel);
  const promptIndex = messages.findIndex(({ id }) => id === prompt.id);
  if (promptIndex < 0 || response.parts.length === 0) return;
  const index = prompt.role === 'user' ? promptIndex + 1 : promptIndex; // after a tool call, it extends the prompt
  messages.splice(index, messages[index]?.role === 'assistant' ? 1 : 0, response);
  chats.set(channel, messages);
}
