// Each runtime behind each proxy.
import { defaultNginx, httpsNginx, playBehind } from './networks.mjs';
import { proxyScenes } from './proxy_scenes.mjs';
import { bun, deno, nodeJs, pythonClient } from './runtimes.mjs';

for (const runtime of [nodeJs(20), nodeJs(22), nodeJs(26), bun, deno, pythonClient('sync'), pythonClient('async')]) {
  for (const network of [httpsNginx, defaultNginx]) playBehind(runtime, network, proxyScenes);
}
