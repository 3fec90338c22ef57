// main.mjs FILE: runs the job in this file.
import { readFileSync } from 'node:fs';
import { run } from './job.mjs';

await run(JSON.parse(readFileSync(process.argv[2], 'utf8')));
