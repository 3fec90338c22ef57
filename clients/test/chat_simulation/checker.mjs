// What the chat transport guarantees. Each function returns a description of the violation, or undefined.

const textOf = (part) => part.text ?? part.toolCallId ?? '';
export const describe = (messages) => messages.map(({ id, parts }) => `${id}[${parts.map(textOf).join('')}]`).join(' ');

/** At any moment: no message and no word appears twice, and no word is missing before the last one. */
export function findDoubledText(messages) {
  const texts = messages.flatMap(({ role, parts }) => (role === 'user' ? [] : parts.flatMap(({ text }) => text || [])));
  const callOf = (text) => text.split('.')[0];
  const isInOrder = (text) => text.split(' ').every((word, index) => !word || word === `${callOf(text)}.${index}`);
  const isUnique = (list) => new Set(list).size === list.length;
  if (texts.every(isInOrder) && isUnique(texts.map(callOf)) && isUnique(messages.map(({ id }) => id))) return undefined;
  return `doubled or missing text: ${describe(messages)}`;
}

/** At rest: a tab displays the saved messages, or an error that has a cause. */
export function findWrongEnd({ chat, hasFailed }, backend) {
  if (chat.status === 'error') return hasFailed || backend.hasFailed ? undefined : `needless error: ${chat.error}`;
  if (chat.status !== 'ready') return `still ${chat.status}`;
  if (hasFailed) return undefined; // the user stopped a request that the backend had dropped
  const [displayed, saved] = [chat.messages, backend.saved].map(describe);
  return displayed === saved ? undefined : `differs from the saved messages:\n  ${displayed}\n  ${saved}`;
}

/** The model continues each tool call at most once. The simulated users retry only by regenerating. */
export function findSecondModelCall({ continuations }) {
  const repeated = continuations.find((toolCallId, index) => continuations.indexOf(toolCallId) !== index);
  return repeated && `a second model call after ${repeated}`;
}
