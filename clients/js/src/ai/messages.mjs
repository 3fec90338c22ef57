/** @import { UIMessage } from 'ai' */
/** @import { Question } from './answer.mjs' */

/**
 * The messages up to a question, which is added if it is new. Undefined if something is missing.
 * @param {UIMessage[]} messages
 * @param {Question} question
 */
export function messagesUpTo(messages, { id, after, message }) {
  const at = messages.findIndex((each) => each.id === id);
  if (at >= 0) return [...messages.slice(0, at), message ?? messages[at]];
  const before = messages.findIndex((each) => each.id === after);
  if (!message || (after !== undefined && before < 0)) return undefined;
  // Some pages send only their newest message.
  return [...(before < 0 ? messages : messages.slice(0, before + 1)), message];
}

/**
 * Whether the messages go on behind a question. After a call of a tool, the question is a message that grows.
 * @param {UIMessage[]} messages
 * @param {Question} question
 */
export function isAnswered(messages, { id, message }) {
  const at = messages.findIndex((each) => each.id === id);
  return at >= 0 && (at < messages.length - 1 || messages[at].parts.length > (message?.parts.length ?? Infinity));
}

/**
 * Whether the messages have a later question.
 * @param {UIMessage[]} messages
 * @param {Question} question
 */
export function isOutdated(messages, { id }) {
  const at = messages.findIndex((each) => each.id === id);
  return at >= 0 && messages.slice(at + 1).some(({ role }) => role === 'user');
}
