// Four real LLM clients, and a mock of each one's stream format.
//
// `blocks(deltas, argumentDeltas)` yields a response with a text and one call of the tool `save`. `read(url, fetch,
// onDelta)` returns the `text`, `tool` and `input` that the client itself has assembled from it.
import { HttpAgent } from '@ag-ui/client';
import Anthropic from '@anthropic-ai/sdk';
import { ChatClient, fetchServerSentEvents } from '@tanstack/ai-client';
import OpenAI from 'openai';

const block = (data) => `data: ${JSON.stringify(data)}\n\n`;
const namedBlock = (type, data) => `event: ${type}\n${block({ type, ...data })}`;
const prompt = { model: 'mock', max_tokens: 1000, messages: [{ role: 'user', content: 'Hello' }] };

async function* agUiBlocks(deltas, argumentDeltas) {
  const ids = { threadId: 'thread', runId: 'run' };
  yield block({ type: 'RUN_STARTED', ...ids });
  yield block({ type: 'TEXT_MESSAGE_START', messageId: 'm', role: 'assistant' });
  for await (const delta of deltas) yield block({ type: 'TEXT_MESSAGE_CONTENT', messageId: 'm', delta });
  yield block({ type: 'TEXT_MESSAGE_END', messageId: 'm' });
  yield block({ type: 'TOOL_CALL_START', toolCallId: 'c', toolCallName: 'save', parentMessageId: 'm' });
  for await (const delta of argumentDeltas) yield block({ type: 'TOOL_CALL_ARGS', toolCallId: 'c', delta });
  yield block({ type: 'TOOL_CALL_END', toolCallId: 'c' });
  yield block({ type: 'RUN_FINISHED', ...ids });
}

const agUi = {
  blocks: agUiBlocks,
  async read(url, fetch, onDelta) {
    const onEvent = ({ event }) => void (event.delta && onDelta());
    const [{ content, toolCalls }] = (await new HttpAgent({ url, fetch }).runAgent({}, { onEvent })).newMessages;
    return { text: content, tool: toolCalls[0].function.name, input: JSON.parse(toolCalls[0].function.arguments) };
  },
};

const tanStack = {
  blocks: agUiBlocks,
  async read(url, fetchClient, onDelta) {
    const connection = fetchServerSentEvents(url, { fetchClient });
    const chat = new ChatClient({ connection, threadId: 'thread', onChunk: ({ delta }) => delta && onDelta() });
    await chat.sendMessage('Hello');
    const [error, messages] = [chat.getError(), chat.getMessages()];
    chat.dispose();
    if (error) throw error;
    const [text, call] = messages.at(-1).parts;
    return { text: text.content, tool: call.name, input: JSON.parse(call.arguments) };
  },
};

const openAi = {
  async *blocks(deltas, argumentDeltas) {
    const chunk = (delta, reason = null) =>
      block({ id: 'm', object: 'chat.completion.chunk', choices: [{ index: 0, delta, finish_reason: reason }] });
    yield chunk({ role: 'assistant' });
    for await (const content of deltas) yield chunk({ content });
    yield chunk({ tool_calls: [{ index: 0, id: 'c', type: 'function', function: { name: 'save', arguments: '' } }] });
    for await (const part of argumentDeltas) yield chunk({ tool_calls: [{ index: 0, function: { arguments: part } }] });
    yield chunk({}, 'tool_calls');
    yield 'data: [DONE]\n\n';
  },
  async read(baseURL, fetch, onDelta) {
    const stream = new OpenAI({ baseURL, apiKey: 'unused', fetch }).chat.completions.stream(prompt);
    stream.on('content.delta', onDelta).on('tool_calls.function.arguments.delta', onDelta);
    const { content, tool_calls: calls } = await stream.finalMessage();
    return { text: content, tool: calls[0].function.name, input: JSON.parse(calls[0].function.arguments) };
  },
};

const anthropic = {
  async *blocks(deltas, argumentDeltas) {
    const usage = { input_tokens: 1, output_tokens: 1 };
    const start = (index, content) => namedBlock('content_block_start', { index, content_block: content });
    const extend = (index, delta) => namedBlock('content_block_delta', { index, delta });
    yield namedBlock('message_start', { message: { id: 'm', type: 'message', role: 'assistant', content: [], usage } });
    yield start(0, { type: 'text', text: '' });
    yield namedBlock('ping');
    for await (const text of deltas) yield extend(0, { type: 'text_delta', text });
    yield namedBlock('content_block_stop', { index: 0 });
    yield start(1, { type: 'tool_use', id: 'c', name: 'save', input: {} });
    for await (const part of argumentDeltas) yield extend(1, { type: 'input_json_delta', partial_json: part });
    yield namedBlock('content_block_stop', { index: 1 });
    yield namedBlock('message_delta', { delta: { stop_reason: 'tool_use' }, usage });
    yield namedBlock('message_stop');
  },
  async read(baseURL, fetch, onDelta) {
    const stream = new Anthropic({ baseURL, apiKey: 'unused', fetch }).messages.stream(prompt);
    const [{ text }, call] = (await stream.on('text', onDelta).on('inputJson', onDelta).finalMessage()).content;
    return { text, tool: call.name, input: call.input };
  },
};

export const llmClients = { 'AG-UI': agUi, 'TanStack AI': tanStack, OpenAI: openAi, Anthropic: anthropic };
