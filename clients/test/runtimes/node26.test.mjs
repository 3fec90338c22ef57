// The first version of Node.js whose fetch uses HTTP/2.
import { scenes } from '../scenes.mjs';
import { httpsNginx, playBehind } from './networks.mjs';
import { nodeJs } from './runtimes.mjs';

playBehind(nodeJs(26), httpsNginx, scenes);
