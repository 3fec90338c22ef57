// The load balancer of the default-settings profile: nginx as in docs/proxies.md, but with round robin.
import { Front, nginxWith } from '../fronts.mjs';

/** Returns an object that clients use like a node. The response header `X-Upstream` lists the nodes that nginx tried. */
export async function startBalancer(stage, nodes) {
  const site = (port) => `
    upstream nodes {
      ${nodes.map((node) => `server ${node.address}:${node.port} max_fails=0;`).join('\n')}
      keepalive 64;
    }
    server {
      listen 127.0.0.1:${port};
      location / {
        proxy_pass http://nodes;
        proxy_http_version 1.1;
        proxy_set_header Connection "";
        proxy_set_header Host $http_host;
        proxy_buffering off;
        proxy_request_buffering off;
        add_header X-Upstream $upstream_addr always;
      }
    }`;
  const main = 'worker_processes 1; events { worker_connections 1024; }';
  const { port } = await Front.start(stage, 'nginx', (folder, own) => nginxWith(folder, main, site(own)));
  return { name: 'the load balancer', address: '127.0.0.1', port, url: `http://127.0.0.1:${port}` };
}
