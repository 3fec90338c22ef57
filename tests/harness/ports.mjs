// Ports for servers that start later, or that stop and start again on the same port. Port 0 is not safe for those: the
// kernel can give the port to another test while nothing listens on it.
import net from 'node:net';

/** A port below the ephemeral range that nobody listens on now. */
export async function freePort() {
  block ??= ownBlock();
  const { first } = await block;
  for (;;) {
    taken = (taken % (blockSize - 1)) + 1;
    const port = first + taken; // another call may go on counting meanwhile
    const probe = await listening(port);
    if (!probe) continue;
    await new Promise((resolve) => probe.close(resolve));
    return port;
  }
}

// Test files run in parallel, and a port is free while its node restarts. So each process reserves a block of ports by
// listening on the first one.
const blockSize = 200;
let block;
let taken = 0;

async function ownBlock() {
  for (;;) {
    const first = 20000 + blockSize * Math.floor(Math.random() * 60);
    const holder = await listening(first);
    if (holder) return { first, holder: holder.unref() };
  }
}

function listening(port) {
  return new Promise((resolve) => {
    const server = net.createServer().once('error', () => resolve(undefined));
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}
