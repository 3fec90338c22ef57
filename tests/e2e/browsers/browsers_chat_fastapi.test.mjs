// The FastAPI chat of docs/examples in Chromium.
import { after } from 'node:test';
import { chatCases, exampleCase } from '../../harness/chat_cases.mjs';
import { browsers } from '../../harness/clients.mjs';

after(() => browsers.chromium.quit());

exampleCase('chat-fastapi');
chatCases('FastAPI');
