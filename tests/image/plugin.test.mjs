// The Dockerfile that `sse-cluster new-plugin` writes, built on top of the node's image.
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { command, confined, image, imageTest, podman, told } from './podman.mjs';

imageTest(
  "a new filter's image is built with the node's image alone, and provides the plugin",
  async (undo) => {
    const work = mkdtempSync(join(tmpdir(), 'sse-plugin-image-'));
    undo.push(() => rmSync(work, { recursive: true, force: true }));
    const mount = (target) => [...confined, '--user=0', `--volume=${work}:${target}`];
    told('run', '--rm', ...mount('/work'), '--workdir=/work', image, 'new-plugin', 'filter', 'my-rules');

    const tag = `localhost/filter-my-rules:${process.pid}`;
    undo.push(() => podman('rmi', '--force', tag));
    const flags = ['--network=host', '--isolation=oci', '--pull-never', '--format=docker', `--tag=${tag}`];
    const args = ['build', ...flags, `--build-arg=NODE_IMAGE=${image}`, join(work, 'filter-my-rules')];
    const built = command('buildah', args, { seconds: 1000 });
    assert.equal(built.status, 0, built.output);
    assert.match(told('run', '--rm', ...confined, tag, 'check', '--filter', 'my-rules'), /are valid/);

    // The command of the chart's init container.
    told('run', '--rm', ...mount('/target'), '--entrypoint=cp', tag, '-r', '/plugins/.', '/target/');
    assert.ok(readdirSync(work).includes('filter-my-rules.so'));
  },
  { timeout: 1100000 },
);
