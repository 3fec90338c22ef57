// The image's own librdkafka, with SCRAM over TLS to a real Kafka 4 broker.
import assert from 'node:assert/strict';
import { chmodSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Authority } from '../harness/certificates.mjs';
import { folder } from '../harness/disk.mjs';
import { Broker, Kafka } from '../harness/kafka.mjs';
import { freePort } from '../harness/node.mjs';
import { Stage } from '../harness/stage.mjs';
import { until } from '../harness/wait.mjs';
import { base, image, imageTest, podman, told } from './podman.mjs';

const credentials = { user: 'nodes', password: 'right-password' };

function startBroker(stage, authority) {
  const { certificate, key } = authority.issue('DNS:localhost');
  const keystore = join(folder(stage), 'broker.pem');
  writeFileSync(keystore, readFileSync(key, 'utf8') + readFileSync(certificate, 'utf8'));
  return Broker.begin(stage, { keystore, ca: authority.file, ...credentials });
}

/** Starts a container on the host's loopback interface that reads `topic`, and returns its name and URL. */
async function startContainer(stage, authority, broker, topic) {
  const mounted = folder(stage);
  chmodSync(mounted, 0o755);
  const kafka = { brokers: [`localhost:${broker.securePort}`], tls: true, sasl: 'SCRAM-SHA-256', ...credentials };
  const { certificate, key } = authority.issue('DNS:node');
  const files = { ca_file: authority.file, client_certificate: certificate, client_key: key };
  for (const [option, file] of Object.entries(files)) {
    copyFileSync(file, join(mounted, option));
    chmodSync(join(mounted, option), 0o644);
    kafka[option] = `/config/${option}`;
  }
  const http = { address: '127.0.0.1', port: await freePort() };
  writeFileSync(join(mounted, 'node.json'), JSON.stringify(topic.config({ kafka, http, discovery: ['hosts'] })));
  const options = ['--detach', '--network=host', `--volume=${mounted}:/config:ro`];
  const name = told('run', ...options, image, 'start', '/config/node.json');
  stage.defer(() => podman('rm', '--force', '--time', '0', name));
  return { name, url: `http://127.0.0.1:${http.port}` };
}

imageTest('SCRAM works with Kafka 4 on Debian 13, and the Debian 12 image names that tag', async (undo) => {
  const stage = new Stage();
  undo.push(() => stage.close());
  const authority = new Authority(stage);
  const broker = await startBroker(stage, authority);
  const topic = await (await Kafka.begin(stage, broker.address)).topic(24);
  await topic.produceNumbers(5);
  const { name, url } = await startContainer(stage, authority, broker, topic);
  if (base.endsWith(':12')) {
    await until('the warning names the tag', () => /SCRAM.*-trixie/.test(podman('logs', name).output), 60_000);
    return;
  }
  await topic.commits().catch((error) => assert.fail(`${error.message}\n${podman('logs', name).output}`));
  const metrics = await (await fetch(`${url}/metrics`)).text();
  assert.match(metrics, /^sse_kafka_records_total\{outcome="published"\} 120$/m);
});
