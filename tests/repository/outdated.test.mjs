// scripts/tools/warn-outdated, with this system's apt.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { folder } from '../harness/disk.mjs';
import { root } from '../harness/process.mjs';
import { scenario } from '../harness/stage.mjs';

const apt = spawnSync('apt-cache', ['policy', 'bash'], { encoding: 'utf8', env: { ...process.env, LC_ALL: 'C' } });

scenario(
  'a release warns only about bundled packages that have a newer version',
  (stage) => {
    const current = apt.stdout.match(/Candidate: (.*)/)[1];
    const packages = ['libstdc++6@4.0+deb1', `bash@${current}`, 'dpkg@99:1', 'no-such-package@1'];
    const components = packages.map((name) => ({ purl: `pkg:deb/debian/${name.replaceAll('+', '%2B')}?arch=amd64` }));
    const sbom = join(folder(stage), 'sbom.cdx.json');
    writeFileSync(sbom, JSON.stringify({ components }, null, 2));
    const { status, stderr } = spawnSync(join(root, 'scripts/tools/warn-outdated'), [sbom], { encoding: 'utf8' });
    assert.equal(status, 0, stderr);
    assert.match(stderr, /^warning: the release bundles libstdc\+\+6 4\.0\+deb1, but \S+ is available;.*\n$/);
  },
  { skip: apt.error && 'this system has no apt', seconds: 120 },
);
