// Compares a list of messages with the prompt of a response, and with the saved list.
import { stateOf } from './protocol.mjs';
/** @import { UIMessage } from 'ai' */
/** @import { Prompt } from './protocol.mjs' */

/**
 * @param {UIMessage[]} messages
 * @param {string | undefined} id
 */
export const indexOf = (messages, id) => messages.findIndex((message) => message.id === id);

/**
 * The messages as they were when the response began: up to the prompt, which is added if it is new.
 * @param {UIMessage[]} messages
 * @param {Prompt} prompt
 * @returns {UIMessage[] | undefined} Undefined if the prompt's message or the one before it is missing.
 */
export function messagesUpTo(messages, { id, after, message, states }) {
  const at = indexOf(messages, id);
  if (at >= 0) {
    // The copy in the list may already contain parts of the response.
    const original = message ?? { ...messages[at], parts: messages[at].parts.slice(0, states?.length) };
    return [...messages.slice(0, at), original];
  }
  const before = indexOf(messages, after);
  if (!message || (after !== undefined && before < 0)) return undefined;
  // A prompt without `after` need not be the chat's first, because some pages send only their newest message. It is
  // therefore appended to all messages.
  return [...(before < 0 ? messages : messages.slice(0, before + 1)), message];
}

/**
 * Whether the messages contain the prompt with its tool results and approvals, or a response to it.
 * @param {UIMessage[]} messages
 * @param {Prompt} prompt
 */
export function hasPrompt(messages, prompt) {
  const parts = messages[indexOf(messages, prompt.id)]?.parts;
  if (!parts) return false;
  const isSame = (prompt.states ?? []).every((state, at) => parts[at] && stateOf(parts[at]) === state);
  return isSame || hasResponse(messages, prompt);
}

/**
 * Whether the messages continue after the prompt. After a tool call, the prompt is an assistant message, and the
 * response adds parts to it instead of adding a message.
 * @param {UIMessage[]} messages
 * @param {Prompt} prompt
 */
export function hasResponse(messages, { id, message, states }) {
  const at = indexOf(messages, id);
  const partCount = (message?.parts ?? states)?.length ?? Infinity;
  return at >= 0 && (at < messages.length - 1 || messages[at].parts.length > partCount);
}

/**
 * Whether a response that has ended should still be displayed, because the messages have its prompt but no response. A
 * failed response is displayed until the user sends another prompt.
 * @param {UIMessage[]} messages
 * @param {Prompt} prompt
 * @param {string} [outcome]
 */
export function isAwaited(messages, prompt, outcome) {
  const at = indexOf(messages, prompt.id);
  if (outcome === 'lost') return at < 0 || !messages.slice(at + 1).some(({ role }) => role === 'user');
  return at >= 0 && !hasResponse(messages, prompt);
}

/**
 * Whether `message` is a response that `displayed` lacks, or of which it has only the first parts.
 * @param {UIMessage | undefined} message
 * @param {UIMessage[]} displayed
 */
export function isNewResponse(message, displayed) {
  if (message?.role !== 'assistant') return false;
  return message.parts.length > (displayed[indexOf(displayed, message.id)]?.parts.length ?? -1);
}

/**
 * Returns the saved messages, unless they are a shorter prefix of the displayed ones. The newest displayed messages may
 * then not have been saved yet, so the displayed list is returned.
 * @param {UIMessage[]} displayed
 * @param {UIMessage[]} [saved]
 */
export function newerOf(displayed, saved = displayed) {
  const isBehind = saved.length < displayed.length && saved.every(({ id }, at) => id === displayed[at].id);
  return isBehind ? displayed : saved;
}

/**
 * Replaces everything before the user's last message with the saved history, and keeps the turn in progress.
 * @param {UIMessage[]} displayed
 * @param {UIMessage[]} saved
 * @returns {UIMessage[] | undefined} Undefined if that message has not been saved.
 */
export function withSavedHistory(displayed, saved) {
  const turn = displayed.map(({ role }) => role).lastIndexOf('user');
  const at = indexOf(saved, displayed[turn]?.id);
  return at < 0 ? undefined : [...saved.slice(0, at), ...displayed.slice(turn)];
}
