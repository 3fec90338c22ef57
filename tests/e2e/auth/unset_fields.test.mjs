// Deny files and tokens as programs write them, with zero values, null and stray characters.
import assert from 'node:assert/strict';
import { DenyFile, denyConfig, publishStatus, tokenOf } from '../../harness/bans.mjs';
import { run } from '../../harness/process.mjs';
import { warningsOf } from '../../harness/rotation.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const ordinary = ['Zoë van Dijk', '世界', 'auth0|1', { sub: 'expired', until: 1_700_000_000, issued_before: null }];

scenario('check warns about each kind of row that bans nobody', async (stage) => {
  const file = new DenyFile(stage);
  const node = stage.prepare(denyConfig(file.path));
  for (const [row, problem] of [
    [{ sub: 'anna', until: 0 }, 'until is before'],
    [{ sub: 'anna', until: 3600 }, 'until is before'],
    [{ sub: 'anna', until: '0001-01-01T00:00:00Z' }, 'until is before'],
    [{ sub: 'anna', issued_before: 0 }, 'issued_before is before'],
    ['anna ', 'sub starts or ends with a space'],
    ['anna\u00A0b', 'sub contains a no-break space'],
    ['\uFEFFanna', 'sub contains a no-break space or an invisible'],
    ['Zoe\u0308', 'sub contains a decomposed accent'],
  ]) {
    file.write([...ordinary, row]);
    const { code, output } = await run(['check', node.file]);
    assert.equal(code, 0, output);
    assert.ok(output.includes(`ban nobody: row 5 (${problem}`), output);
  }
});

scenario('a node applies the other rows, and shows one short warning until the file is fixed', async (stage) => {
  const file = new DenyFile(stage, ['bob', ...Array(10_000).fill({ sub: 'anna', until: 0 })]);
  const node = await stage.prepare(denyConfig(file.path)).start();
  const warnings = () => warningsOf(node, 'jwt-deny-ineffective');
  await until('/status has the warning', async () => (await warnings()).length === 1);
  assert.match((await warnings())[0].text, /row 2 .*and 9997 more$/);
  assert.equal(await publishStatus(node, tokenOf('bob')), 401);
  file.write(ordinary);
  await until('the warning has ended', async () => (await warnings()).length === 0);
});

scenario('a list of permissions that is null grants nothing, and leaves the token valid', async (stage) => {
  const node = await stage.prepare(denyConfig(new DenyFile(stage).path)).start();
  const statusWith = (sse) => publishStatus(node, tokenOf('anna', { sse }));
  assert.equal(await statusWith({ publish: ['news'], subscribe: null, admin: null, end: null }), 200);
  assert.equal(await statusWith({ publish: null, subscribe: ['*'] }), 403);
  assert.equal(await statusWith({ publish: ['news'], subscribe: null, admin: '*' }), 401);
});
