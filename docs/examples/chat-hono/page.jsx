import { useChat } from '@ai-sdk/react';
import { useEffect } from 'react';
import { createRoot } from 'react-dom/client';
import { ClusterTransport } from 'sse-cluster/ai';

const id = 'first';
/** @param {string} path */
const get = (path) => fetch(path).then((response) => response.json());
const { node, user, messages } = await get(`/api/chat/${id}`);

const token = async () => (await get('/api/token')).token;
/** @param {string} id */
const load = async (id) => (await get(`/api/chat/${id}`)).messages;
const transport = new ClusterTransport({ node, token, load, channel: (id) => `chat/${user}/${id}` });

function Chat() {
  const chat = useChat({ id, messages, transport });
  useEffect(() => transport.follow(chat), [chat.id]);
  const busy = chat.status === 'submitted' || chat.status === 'streaming';
  return (
    <form action={(form) => void chat.sendMessage({ text: String(form.get('text')) })}>
      {chat.messages.map(({ id, role, parts }) => (
        <p key={id} style={{ fontWeight: role === 'user' ? 'bold' : 'normal' }}>
          {parts.map((part) => ('text' in part ? part.text : '')).join('')}
        </p>
      ))}
      {chat.error && <div role="alert">The response failed.</div>}
      <input name="text" placeholder="Count to 200" required autoFocus autoComplete="off" disabled={busy} />
      {busy && (
        <button type="button" onClick={() => transport.stop(chat.id)}>
          Stop
        </button>
      )}
    </form>
  );
}

const login = (
  <form method="post" action="/login">
    <input name="text" placeholder="Your name" pattern="[a-zA-Z]+" required autoFocus />
  </form>
);

const [main] = document.getElementsByTagName('main');
createRoot(main).render(user ? <Chat /> : login);
