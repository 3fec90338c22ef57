// The oldest supported version of Node.js.
import { scenes } from '../scenes.mjs';
import { defaultNginx, playBehind } from './networks.mjs';
import { nodeJs } from './runtimes.mjs';

playBehind(nodeJs(20), defaultNginx, scenes);
