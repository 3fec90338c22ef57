import { playScenes } from '../scenes.mjs';
import { bun } from './runtimes.mjs';

playScenes(bun.name, bun.startJob);
