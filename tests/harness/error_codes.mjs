// The error codes that the manual lists.
import { readFileSync } from 'node:fs';

const page = readFileSync(new URL('../../docs/http.md', import.meta.url), 'utf8');

/** From each code to its HTTP status, in the order of the table. */
export const documentedCodes = new Map(
  [...page.matchAll(/^\| `([a-z-]+)` \| (\d{3}) \|/gm)].map(([, code, status]) => [code, Number(status)]),
);
