// A stopping node can receive requests up to the moment when it frees its plugins.
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { publish } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';

const request = 'GET /events?channel=a HTTP/1.1\r\nHost: a\r\n\r\n';

/** Sends one request after the other, each on a new connection, until the node has exited. */
async function sendRequests(node) {
  while (!node.program.ended) {
    const socket = connect(node.port, node.address).on('error', () => {});
    await new Promise((resolve) => socket.on('close', resolve).resume().end(request));
  }
}

scenario(
  'a node exits cleanly while requests arrive',
  async (stage) => {
    const config = { channels: [{ match: 'v', latest: true }], drain: { window: '0s', flush: '100ms' } };
    for (let round = 0; round < 10; round += 1) {
      // A node keeps its port open until the end if it has values for a peer that is down.
      const [node, peer] = await stage.pair(config);
      await peer.kill();
      await publish(node, '/publish/v', { data: 1 });
      const clients = Array.from({ length: 32 }, () => sendRequests(node));
      node.program.signal('SIGTERM');
      assert.deepEqual(await node.program.exited, { code: 0, signal: null });
      await Promise.all(clients);
    }
  },
  { seconds: 120 },
);
