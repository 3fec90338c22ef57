// The tarball: one executable with all plugins, in a root that holds nothing else but glibc.
import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { certificates } from '../harness/jwks.mjs';
import { Node } from '../harness/node.mjs';
import { pythonFor } from '../harness/python.mjs';
import { bareRoot, command, dist, folder, packageTest, plugins, root, roundTrip, tarball, told } from './root.mjs';
import { unpack, unpackedProgram as program } from './root.mjs';

packageTest('it runs where nothing is installed but glibc 2.34', async (undo) => {
  const bare = bareRoot(undo);
  assert.ok(!existsSync(bare.file('bin')), 'there is no shell');
  assert.match(bare.told(['/lib64/libc.so.6']), /version 2\.34\./);
  const listed = bare.told([program, 'plugins']).split('\n');
  const linked = listed.filter((line) => line.includes(' linked in ')).map((line) => line.split(/\s+/)[1]);
  // PostgreSQL has an input and a transport.
  assert.deepEqual(linked.sort(), [...plugins, 'kafka', 'postgres', 'postgres'].sort());
  const config = '/opt/sse-cluster/etc/sse-cluster/config.json';
  bare.told([program, 'check', '--config', config]);
  const server = await bare.serve(undo, [program, 'start', '--config', config]);
  assert.match(roundTrip(bare, program, server), /published.*\nresumed/);
  assert.equal(await server.stop(), 0, server.log);
});

packageTest('it holds unit, example configuration, and sums that are right', async (undo) => {
  const bare = bareRoot(undo);
  const at = (...parts) => bare.file('opt/sse-cluster', ...parts);
  for (const name of ['LICENSE', 'README.md', 'CHANGELOG.md', 'share/man/man1/sse-cluster.1.gz'])
    assert.ok(existsSync(at(name)), name);
  const sums = command('sha256sum', ['--check', '--strict', 'SHA256SUMS'], { cwd: dist });
  assert.equal(sums.status, 0, sums.output);
  for (const name of readdirSync(dist)) assert.ok(name === 'SHA256SUMS' || sums.stdout.includes(`${name}: OK`), name);
});

packageTest('systemd takes its unit where it was unpacked into /opt/sse-cluster', async (undo) => {
  const debian = root(undo, 'run');
  mkdirSync(debian.file('opt/sse-cluster'));
  unpack(debian.file('opt/sse-cluster'));
  debian.told(['sh', '-c', 'cp -r /opt/sse-cluster/etc/sse-cluster /etc/ && cp -r /opt/sse-cluster/lib/s* /usr/lib/']);
  debian.told(['systemd-sysusers']);
  const unit = '/usr/lib/systemd/system/sse-cluster.service';
  const verified = debian.run(['systemd-analyze', 'verify', '--man=no', unit]);
  assert.equal(`${verified.status}${verified.output}`, '0');
  debian.told(['systemd-analyze', 'security', '--offline=true', '--threshold=20', '--no-pager', unit]);
  const start = debian.read(unit).match(/^ExecStart=(.*)$/m)[1].split(' ');
  const server = await debian.serve(undo, start, { wrap: ['setpriv', '--reuid=sse-cluster', '--clear-groups'] });
  assert.equal(await server.stop(), 0, server.log);
});

packageTest('each of its libraries is in an SBOM that is valid, and has its licence', async (undo) => {
  const at = bareRoot(undo).file('opt/sse-cluster');
  const input = readFileSync(tarball().replace(/tar\.gz$/, 'cdx.json'), 'utf8');
  const validate = `import sys, cyclonedx.schema as s, cyclonedx.validation.json as v
sys.exit(v.JsonStrictValidator(s.SchemaVersion.V1_6).validate_str(sys.stdin.read()))`;
  told(pythonFor(import.meta.dirname), ['-c', validate], { input });

  const names = JSON.parse(input).components.map(({ name }) => name);
  const ownerOf = (file) => told('dpkg-query', ['--search', `*-linux-gnu/${file}`]).split(':')[0];
  const shared = readdirSync(join(at, 'lib/sse-cluster/runtime')).filter((file) => !/^lib(stdc|gcc)/.test(file));
  const others = ['libstdcxx', 'libgcc', 'libnghttp2-dev', 'libre2-dev', 'libsqlitecpp-dev', 'nlohmann-json3-dev'];
  others.push('libvalijson-dev', 'unicode-data');
  for (const name of [...shared.map(ownerOf), ...others]) assert.ok(names.includes(name), name);
  for (const name of [...names, 'common-licenses/LGPL-3', 'common-licenses/Apache-2.0'])
    assert.match(readFileSync(join(at, 'share/doc/sse-cluster/licences', name), 'utf8'), /copyright/i, name);
});

packageTest("it trusts the certificate authorities in RHEL's place for them", async (undo) => {
  const bare = bareRoot(undo);
  const { ca, certificate, key } = certificates(folder(undo));
  const node = new Node({ tls: { certificate, key } });
  undo.push(() => node.dispose());
  node.spawn();
  await node.logged(/"ready"|ready: ready/);
  node.findPort();
  const probe = [program, 'probe', `https://127.0.0.1:${node.port}/livez`];
  assert.match(bare.run(probe).output, /certificate/);
  cpSync(ca, bare.file('etc/pki/tls/certs/ca-bundle.crt'));
  bare.told(probe);
  assert.equal(bare.run(probe, { env: { SSL_CERT_DIR: '/tmp' } }).status, 1, "an operator's choice counts alone");
});
