// Nodes whose calendar is not this machine's, by libfaketime.
import { existsSync, readdirSync } from 'node:fs';
import { isSanitizedBuild } from './process.mjs';

const faketime = readdirSync('/usr/lib')
  .map((folder) => `/usr/lib/${folder}/faketime/libfaketimeMT.so.1`)
  .find(existsSync);

/** Why a node cannot have its own clock, or false. */
export const noClock = isSanitizedBuild && 'a preloaded clock and a sanitizer exclude each other';

/** Options of a node whose clock is off by `offset`: `+1h`, or `-60` in seconds. */
export const clockOff = (offset) => ({ env: { LD_PRELOAD: faketime, FAKETIME: offset, DONT_FAKE_MONOTONIC: '1' } });
