'use client';

import { useChat } from '@ai-sdk/react';
import type { UIMessage } from 'ai';
import { useEffect, useState } from 'react';
import { ClusterTransport } from 'sse-cluster/ai';
import { chatChannel } from '../lib/channel';

async function getJson(url: string) {
  const response = await fetch(url);
  if (!response.ok) throw new Error(`${url} returned ${response.status}`);
  return response.json();
}

function createTransport(node: string, user: string) {
  return new ClusterTransport({
    node,
    channel: (id) => chatChannel(user, id),
    token: () => getJson('/api/token'),
    load: (id) => getJson(`/api/chat?id=${encodeURIComponent(id)}`),
  });
}

export function Chat({ id, user, node, saved }: { id: string; user: string; node: string; saved: UIMessage[] }) {
  const [transport] = useState(() => createTransport(node, user));
  const chat = useChat({ id, messages: saved, transport });
  // `chat` is a new object on every render, so the effect depends only on its ID.
  useEffect(() => transport.follow(chat), [chat.id]);
  const busy = chat.status === 'submitted' || chat.status === 'streaming';

  return (
    <form action={(form) => void chat.sendMessage({ text: String(form.get('text')) })}>
      {chat.messages.map(({ id, role, parts }) => (
        <p key={id} style={{ fontWeight: role === 'user' ? 'bold' : 'normal' }}>
          {parts.map((part) => (part.type === 'text' ? part.text : '')).join('')}
        </p>
      ))}
      {chat.error && <div role="alert">The response failed: {chat.error.message}</div>}
      {/* The key mounts a new input after each response, so that it gets the focus back. */}
      <input
        key={String(busy)}
        name="text"
        placeholder="Count to 200"
        required
        autoFocus
        autoComplete="off"
        disabled={busy}
      />
      {busy && (
        <button type="button" onClick={() => transport.stop(chat.id)}>
          Stop
        </button>
      )}
    </form>
  );
}
