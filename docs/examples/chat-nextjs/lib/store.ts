import type { UIMessage } from 'ai';

// Replace this map with your database. It is global because Next.js can load a module more than once.
const shared = globalThis as { chats?: Map<string, UIMessage[]> };
const chats = (shared.chats ??= new Map<string, UIMessage[]>());

export function loadMessages(channel: string): UIMessage[] {
  return chats.get(channel) ?? [];
}

// Appends a prompt and returns the history. A prompt that is sent again replaces itself and all later messages.
export function savePrompt(channel: string, prompt: UIMessage): UIMessage[] {
  const messages = loadMessages(channel);
  const index = messages.findIndex(({ id }) => id === prompt.id);
  const history = [...(index < 0 ? messages : messages.slice(0, index)), prompt];
  chats.set(channel, history);
  return history;
}

// Saves a response right after its prompt, because another tab may have added a prompt in the meantime.
export function saveResponse(channel: string, prompt: UIMessage, response: UIMessage): void {
  const messages = [...loadMessages(channel)];
  const index = messages.findIndex(({ id }) => id === prompt.id);
  if (index < 0 || response.parts.length === 0) return;
  messages.splice(index + 1, messages[index + 1]?.role === 'assistant' ? 1 : 0, response);
  chats.set(channel, messages);
}
