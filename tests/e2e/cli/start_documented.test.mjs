// docs/start.md from its three nodes on, typed as it stands there but for the ports.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { folder } from '../../harness/jwks.mjs';
import { freePort } from '../../harness/node.mjs';
import { Program, root } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const page = readFileSync(join(root, 'docs/start.md'), 'utf8');

scenario(
  'the commands of docs/start.md deliver an event across a three-node cluster',
  async (stage) => {
    let text = page.slice(page.indexOf('## 3. Three nodes'));
    for (const port of ['8080', '8081', '8082']) text = text.replaceAll(port, await freePort());
    const cwd = folder(stage);
    writeFileSync(join(cwd, 'cluster.json'), text.match(/^```json\n([^]*?)^```$/m)[1]);

    const type = (line, options) => {
      const program = new Program(['-c', line], { cwd, program: 'bash', ...options });
      stage.defer(() => program.signal('SIGTERM'));
      return program;
    };
    const nodes = [...text.matchAll(/^sse-cluster (start cluster.json .+)$/gm)].map(([, line]) => {
      const node = new Program(line.split(' '), { cwd });
      stage.defer(() => node.signal('SIGKILL'));
      return node;
    });
    assert.equal(nodes.length, 3);
    const [read, publish, publishLater, readOn] = [...text.matchAll(/^curl .+$/gm)].map(([line]) => line);
    await until('all are up', () => nodes.every((node) => / ready: ready /.test(node.output)), 15000);

    const reader = type(read);
    await until('the stream is open', () => /^id: /m.test(reader.stdout));
    type(publish);
    await until('the event', () => reader.stdout.includes('data: from a to c\n'));

    nodes[2].signal('SIGINT');
    await reader.exited;
    const last = reader.stdout
      .match(/^id: .*$/gm)
      .at(-1)
      .slice(4);
    await type(publishLater).exited;
    const other = type(readOn.replace('PUT THE ID HERE', last));
    await until('what was missed', () => other.stdout.includes('data: c is gone\n'));
    assert.equal(other.stdout.match(/^data: .*$/gm).length, 1);
  },
  { seconds: 60 },
);
