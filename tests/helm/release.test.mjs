// The chart that scripts/release makes.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { root } from '../harness/process.mjs';
import { helm, helmWith, kubernetes, objectsOf, withFolder } from './chart.mjs';
import { pathWith } from './programs.mjs';

const name = 'registry.example.org/team/sse-cluster';
const digest = `sha256:${'0123456789abcdef'.repeat(4)}`;
const builders = {
  docker: `[ "$1" != image ] || printf '%s\\n' other.example.org/a@sha256:1 '${name}@${digest}'
    [ "$3" != inspect ] || printf '%s\\n' 'Name:      ${name}' 'Digest:    ${digest}' '  Digest: sha256:1'`,
  podman: `[ "$1" != push ] || echo ${digest} >"$3"
    [ "$2" != push ] || echo ${digest} >"$4"`,
};
/** What scripts/release needs besides. */
const tools = ['bash', 'cat', 'cp', 'dirname', 'git', 'grep', 'ls', 'mkdir', 'mktemp', 'rm', 'sed', 'sha256sum'];

/** Runs scripts/release with a `builder` that builds nothing, which is what tests/image does. */
const released = (builder, how, use) =>
  withFolder(async (folder) => {
    const [log, out] = [join(folder, 'log'), join(folder, 'out')];
    const PATH = pathWith(folder, log, { [builder]: builders[builder] }, tools);
    symlinkSync(helm, join(PATH, 'helm'));
    const env = { ...process.env, PATH, SSE_DEBIAN: '12' };
    const { status, stderr } = spawnSync(join(root, 'scripts/release'), [how, name, out], { env });
    assert.equal(status, 0, `${stderr}`);
    const [chart] = readdirSync(out).filter((file) => file.endsWith('.tgz'));
    const objects = objectsOf(helmWith(['template', 'my', join(out, chart), ...kubernetes]));
    const { image } = objects.find(({ kind }) => kind === 'StatefulSet').spec.template.spec.containers[0];
    assert.match(readFileSync(join(out, 'SHA256SUMS'), 'utf8'), new RegExp(`  ${chart}$`, 'm'));
    const table = execFileSync('tar', ['-xzOf', join(out, chart), 'sse-cluster/README.md'], { encoding: 'utf8' });
    await use({ image, calls: readFileSync(log, 'utf8'), table });
  });

test('the packaged chart pulls the image that was built with it', () =>
  released('docker', '--image', ({ image, calls }) => {
    assert.ok(image.startsWith(`${name}:`), image);
    assert.match(calls, new RegExp(`^docker build .*--tag ${image} \\.$`, 'm'));
    assert.doesNotMatch(calls, /^docker push/m);
  }));

for (const builder of Object.keys(builders)) {
  test(`a chart that is packed with a pushed image names it by the digest that the registry gave: ${builder}`, () =>
    released(builder, '--push', ({ image, calls, table }) => {
      assert.equal(image, `${name}@${digest}`);
      assert.match(calls, new RegExp(`^${builder} push .*${name}:\\d`, 'm'));
      assert.ok(table.includes(`| \`image.digest\` | \`${digest}\` |`));
    }));

  test(`the images of both processors become one, which the chart names: ${builder}`, () =>
    released(builder, '--join', ({ image, calls }) => {
      assert.equal(image, `${name}@${digest}`);
      assert.match(calls, new RegExp(` create .*${name}:[\\d.]+-x86_64 .*${name}:[\\d.]+-aarch64$`, 'm'));
    }));
}

for (const builder of Object.keys(builders)) {
  test(`the Debian 13 image has tags of its own, and no chart: ${builder}`, () =>
    withFolder((folder) => {
      const [log, out] = [join(folder, 'log'), join(folder, 'out')];
      const PATH = pathWith(folder, log, { [builder]: builders[builder] }, tools);
      const env = { ...process.env, PATH, SSE_DEBIAN: '13' };
      for (const mode of ['--push', '--push-part', '--join']) {
        execFileSync(join(root, 'scripts/release'), [mode, name, out], { env });
      }
      const calls = readFileSync(log, 'utf8');
      assert.match(calls, / build .*BASE=\S+debian:trixie-slim /);
      const suffixes = [...calls.matchAll(/sse-cluster:[\d.]+(\S*)/g)].map((match) => match[1]);
      assert.deepEqual(new Set(suffixes), new Set(['-trixie', '-trixie-x86_64', '-trixie-aarch64']));
      assert.deepEqual(readdirSync(out), []);
    }));
}
