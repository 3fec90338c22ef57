// The contract tests on PostgreSQL.
import { readdirSync } from 'node:fs';
import { runContractOn } from '../../harness/contract.mjs';
import { transports } from '../../harness/transports.mjs';

runContractOn([transports.postgres]);

const folder = new URL('../contract/', import.meta.url);
const files = readdirSync(folder).filter((name) => name.endsWith('.test.mjs'));
await Promise.all(files.map((name) => import(new URL(name, folder).href)));
