// A custom plugin in the chart's extraPlugins, on a real Kubernetes:
// tests/kubernetes/cluster node --test tests/kubernetes/plugins.test.mjs
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { call, text } from '../harness/http.mjs';
import { PluginProject } from '../harness/plugin_project.mjs';
import { plugins } from '../harness/process.mjs';
import { scenario } from '../harness/stage.mjs';
import { folder as chart, helm } from '../helm/chart.mjs';

const execute = async (program, ...args) => (await promisify(execFile)(program, args)).stdout;

scenario(
  'a new filter and its libraries run through extraPlugins, which precede the installation',
  async (stage) => {
    const project = await PluginProject.create('filter', 'in-pod');
    await project.addLibraries();
    await project.build();
    copyFileSync(join(plugins, 'auth-open.so'), join(project.dist, 'auth-open.so'));
    const image = 'localhost/filter-in-pod:1';
    const load = 'set -o pipefail; TMPDIR=/run "$0" "$1" "$2" | ctr --namespace k8s.io images import -';
    await execute('bash', '-c', load, join(import.meta.dirname, 'image'), project.dist, image);

    project.edit('values.yaml', /image: .*/, `image: ${image}`);
    project.edit('values.yaml', /pluginConfig: .*/, 'pluginConfig: {in-pod: {words: [darn]}}');
    const values = ['-f', join(project.source, 'values.yaml'), '--set', 'replicaCount=1'];
    const nodeImage = ['--set-string', 'image.repository=localhost/sse-cluster,image.tag=1'];
    await execute(helm, 'install', 'sse-cluster', chart, ...values, ...nodeImage);
    const ready = '--for=jsonpath={.status.readyReplicas}=1';
    await execute('kubectl', 'wait', 'statefulset/sse-cluster', ready, '--timeout=3m');

    const address = await execute('kubectl', 'get', 'pod', 'sse-cluster-0', '--output', 'jsonpath={.status.podIP}');
    const node = { address, port: 8080 };
    const reader = await stage.subscribe(node, '/subscribe/chat');
    await call(node, 'POST', '/publish/chat', { body: 'darn it', headers: text });
    assert.deepEqual(await reader.take(1), ['**** it']);

    const list = ['sse-cluster', 'plugins', '-c', '/etc/sse-cluster/config/config.json'];
    const listed = await execute('kubectl', 'exec', 'sse-cluster-0', '-c', 'sse-cluster', '--', ...list);
    assert.match(listed, /\/var\/lib\/sse-cluster\/plugins\/in-pod\/auth-open\.so +\w/);
    assert.doesNotMatch(listed, /is ignored/);
  },
  { seconds: 600 },
);
