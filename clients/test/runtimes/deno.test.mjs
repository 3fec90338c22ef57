import { playScenes } from '../scenes.mjs';
import { deno } from './runtimes.mjs';

playScenes(deno.name, deno.startJob);
