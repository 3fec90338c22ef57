/* global document */
import { HttpAgent, randomUUID } from '@ag-ui/client';
import { resumableFetch } from 'sse-cluster/fetch';

const [main] = document.getElementsByTagName('main');
const [output] = document.getElementsByTagName('output');
const [stop] = document.getElementsByTagName('button');
const [input] = document.getElementsByTagName('input');

/**
 * The finished messages, and the channel of the response in progress. Replace this with your database.
 * @type {{ messages: import('@ag-ui/client').Message[], channel?: string }}
 */
let chat = JSON.parse(sessionStorage.getItem('chat') ?? '{"messages": []}');

const session = async () => (await fetch('/session')).json();
const resumable = resumableFetch({
  node: (await session()).node,
  token: async () => (await session()).token,
  onrun: (channel) => save({ ...chat, channel }),
});

/** @param {typeof chat} changed */
function save(changed) {
  chat = changed;
  sessionStorage.setItem('chat', JSON.stringify(chat));
  show(chat.messages);
}

/** @param {readonly { content?: unknown }[]} messages */
function show(messages) {
  const paragraphs = messages.map(({ content }) =>
    Object.assign(document.createElement('p'), { textContent: content }),
  );
  main.replaceChildren(...paragraphs);
  stop.hidden = !chat.channel;
}

/** @param {Error} error */
function showError(error) {
  output.value = error.name === 'Stopped' ? 'Stopped.' : `Error: ${error.message}`;
}

/** @param {typeof globalThis.fetch} fetch */
async function run(fetch) {
  input.disabled = true;
  output.value = '';
  const agent = new HttpAgent({ url: '/agent', fetch, initialMessages: chat.messages });
  await agent.runAgent({}, { onMessagesChanged: ({ messages }) => show(messages) }).catch(showError);
  save({ messages: agent.messages });
  input.disabled = false;
  input.focus();
}

document.forms[0].addEventListener('submit', (event) => {
  event.preventDefault();
  save({ messages: [...chat.messages, { id: randomUUID(), role: 'user', content: input.value }] });
  input.value = '';
  void run(resumable);
});
stop.onclick = () => chat.channel && resumable.stop(chat.channel).catch(showError);

show(chat.messages);
const { channel } = chat;
if (channel) void run((_, init) => resumable.resume(channel, init));
else input.disabled = false;
