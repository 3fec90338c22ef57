// The values in the guide "Ban a user".
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { root } from '../harness/process.mjs';
import { configOf, only, render, YAML } from './chart.mjs';

test("the guide's values mount the deny file from a ConfigMap that Kubernetes keeps up to date", () => {
  const guide = readFileSync(join(root, 'docs/access.md'), 'utf8').split('## Ban a user')[1];
  const values = YAML.parse(guide.match(/```yaml\n([^]*?)```/)[1]);
  const [, configMap, key] = guide.match(/kubectl create configmap (\S+) --from-file=(\S+)/);
  const secret = { jwtSecret: 'j'.repeat(32), clusterSecret: 'c'.repeat(32) };
  const objects = render({ ...values, config: { ...values.config, auth: ['jwt'] }, secret });
  const pod = only(objects, 'StatefulSet').spec.template.spec;
  const volume = pod.volumes.find((each) => each.configMap?.name === configMap);
  const mount = pod.containers[0].volumeMounts.find((each) => each.name === volume.name);
  assert.equal(mount.subPath, undefined);
  assert.equal(configOf(objects).jwt.deny_file, join(mount.mountPath, key));
});
