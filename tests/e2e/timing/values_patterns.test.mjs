// How long a reader with very many patterns of current values delays another client's publish.
import assert from 'node:assert/strict';
import { scenario } from '../../harness/stage.mjs';
import { latest, set, setMany } from '../../harness/values.mjs';
import { pause, until } from '../../harness/wait.mjs';

const patterns = {
  'the same patterns': (stream, n) => `s/*x${n}`,
  'different patterns': (stream, n) => `s/*x${stream}.${n}`,
};

for (const [name, patternOf] of Object.entries(patterns)) {
  scenario(`200 streams with 255 of ${name} delay a publish by 100 ms at most`, async (stage) => {
    const node = await stage.node(latest);
    await setMany(node, 100_000);
    const wires = await Promise.all(Array.from({ length: 200 }, () => stage.wire(node)));
    const requests = wires.map((_, stream) => {
      const query = Array.from({ length: 255 }, (_, n) => `match=${patternOf(stream, n)}`).join('&');
      return `GET /subscribe?latest=true&${query} HTTP/1.1\r\nHost: h\r\n\r\n`;
    });
    const assertPublishesAreFast = async (phase) => {
      for (let i = 0; i < 100; i += 1) {
        const began = performance.now();
        await set(node, 's/other', String(i));
        const took = performance.now() - began;
        assert.ok(took <= 100, `a publish took ${took} ms while the streams ${phase}`);
        await pause(5);
      }
    };
    wires.forEach((wire, stream) => wire.socket.write(requests[stream]));
    await assertPublishesAreFast('open');
    await until('all streams are open', async () => (await node.metric('sse_stream_subscribers')) === 200);
    await assertPublishesAreFast('search');
    for (const wire of wires) wire.socket.destroy();
    await assertPublishesAreFast('close');
  });
}
