import { Client } from 'sse-cluster/server';

export const nodeUrl = process.env.SSE_NODE ?? 'http://127.0.0.1:8080';
export const events = new Client(nodeUrl, { secret: process.env.JWT_SECRET });
