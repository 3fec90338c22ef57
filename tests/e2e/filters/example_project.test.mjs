// A filter from `sse-cluster new-plugin`, from its sources to a running node.
import assert from 'node:assert/strict';
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { folder } from '../../harness/disk.mjs';
import { noBuild } from '../../harness/examples.mjs';
import { call, text } from '../../harness/http.mjs';
import { PluginProject } from '../../harness/plugin_project.mjs';
import { run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';

scenario(
  'a new filter passes its tests, and runs in a node with the libraries beside it',
  async (stage) => {
    const project = await PluginProject.create('filter', 'my-rules');
    const vendor = await project.addLibraries();
    assert.match(await project.build(), /\d+ passed, 0 failed/);
    assert.deepEqual(readdirSync(project.dist).sort(), ['filter-my-rules.so', 'libinner.so', 'libouter.so']);
    const deployed = folder(stage);
    cpSync(project.dist, deployed, { recursive: true });
    for (const path of [vendor, project.dist]) rmSync(path, { recursive: true });

    const options = { env: { PLUGINS_PATH: deployed } };
    const node = await stage.node({ filter: ['my-rules'], 'my-rules': { words: ['darn'] } }, options);
    const reader = await stage.subscribe(node, '/subscribe/chat');
    for (const body of ['darn it', 'fine']) await call(node, 'POST', '/publish/chat', { body, headers: text });
    assert.deepEqual(await reader.take(2), ['**** it', 'fine']);

    rmSync(join(deployed, 'libinner.so'));
    const { code, output } = await run(['check', '--filter', 'my-rules'], options);
    assert.equal(code, 78);
    assert.match(output, /filter-my-rules\.so: expected a loadable library, found: libinner\.so/);
  },
  { skip: noBuild, seconds: 300 },
);
