// The package sse-cluster-kafka and the tarball, as docs/kafka.md sets them up.
import assert from 'node:assert/strict';
import { mockTopic } from '../harness/kafka.mjs';
import { Stage } from '../harness/stage.mjs';
import { bareRoot, kafka, node, packageTest, root, unpackedProgram } from './root.mjs';

packageTest('with its plugin, a Kafka record is published', async (undo) => {
  const debian = root(undo, 'dev');
  debian.install(node(), kafka());
  await publishesRecord(undo, debian, 'sse-cluster');
});

packageTest('the tarball does the same with glibc alone', (undo) =>
  publishesRecord(undo, bareRoot(undo), unpackedProgram),
);

/** The mock cluster runs on this host. */
async function publishesRecord(undo, system, program) {
  const stage = new Stage();
  undo.push(() => stage.close());
  const topic = await mockTopic(stage);
  await topic.produce([{ value: 'hello' }]);
  const options = ['--kafka.brokers', topic.kafka.address, '--kafka.topics', topic.name, '--kafka.group', topic.name];
  const server = await system.serve(undo, [program, 'start', '--input', 'kafka', ...options]);
  await topic.commits(1);
  const { events } = await (await fetch(`${server.url}/events?channel=${topic.name}&last=1`)).json();
  assert.deepEqual(
    events.map(({ data }) => data),
    ['hello'],
  );
  assert.equal(await server.stop(), 0, server.log);
}
