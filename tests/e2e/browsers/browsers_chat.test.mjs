// The AI SDK chat of docs/examples in Chromium.
import { after } from 'node:test';
import { chatCases, exampleCase } from '../../harness/chat_cases.mjs';
import { browsers } from '../../harness/clients.mjs';

after(() => browsers.chromium.quit());

exampleCase('chat-hono');
chatCases('AI SDK 7');
chatCases('AI SDK 6');
