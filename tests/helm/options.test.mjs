// Values of options that the node refuses are refused by Helm.
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import test from 'node:test';
import { run } from '../harness/process.mjs';
import { file, only, refusal, render } from './chart.mjs';
import { refused, taken, unshapely } from './cases.mjs';

const nested = (key, value) => key.split('.').reduceRight((inner, name) => ({ [name]: inner }), value);
const config = (key, value) => ({ config: nested(key, value) });
const proof = { clusterSecret: 'c' };
const pair = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const key = pair.publicKey.export({ type: 'spki', format: 'pem' });
const privately = pair.privateKey.export({ type: 'pkcs8', format: 'pem' });
const lines = (count) => Array.from({ length: count }, (_, i) => `secret-${i}-of-some`).join('\n');
const dns = (more) => ({ config: { discovery: 'dns', dns: more } });
const token = (row) => ({
  config: { auth: ['token'] },
  secret: { ...proof, tokens: [{ hash: `sha256:${'0'.repeat(64)}`, ...row }] },
});
const expiring = (expires) => token({ name: 'a', expires });
const called = (name) => token({ name });
const hook = (text) => ({
  config: {
    auth: ['webhook'],
    webhook: { url: 'https://a:443/', secret_file: '/etc/sse-cluster/secrets/hook', headers: ['Cookie', 'X-Api-Key'] },
  },
  secret: { ...proof, files: { hook: text } },
});

test('every duration and size has its range', async () => {
  const options = JSON.parse((await run(['options', '--format', 'json'])).stdout);
  const keysOf = ({ key, aliases }) => [key, ...aliases.filter((name) => name.includes('.'))];
  const measured = options.filter((one) => ['duration', 'size'].includes(one.type)).flatMap(keysOf);
  const rows = file('files/ranges.txt').trim().split('\n').map((line) => line.split(' '));
  assert.deepEqual(rows.map(([key]) => key), measured.sort());
  for (const [key, type, least, most] of rows) {
    const unit = type === 'duration' ? 'ms' : 'B';
    const above = most === '-' ? '9'.repeat(19) : Number(most) + 1;
    for (const amount of Number(least) > 0 ? [Number(least) - 1, above] : [above]) {
      const told = new RegExp(`config\\.${key}: expected a ${type}.*, got ${amount}`);
      assert.match(refusal(config(key, amount + unit)), told);
    }
  }
});

test('a size means to the Ingress what it means to the node', () => {
  for (const size of ['2MiB', '2MB', '2M', '2 mb', 2097152]) {
    const ingress = { enabled: true, hosts: [{ host: 'events.example.org' }] };
    const values = { ...config('limits.body', size), ingress, secret: proof };
    const { annotations } = only(render(values), 'Ingress').metadata;
    assert.equal(annotations['nginx.ingress.kubernetes.io/proxy-body-size'], '2097152', size);
  }
});

refused({
  'no port of gossip': [config('gossip.port', 0), /config\.gossip\.port: 0 .*fixed/],
  'a discovery twice': [config('discovery', 'gossip,gossip'), /config\.discovery: .*gossip,gossip/],
  'an auth twice': [config('auth', ['open', 'open']), /config\.auth: .*open,open/],
  'an origin with a path': [config('http.cors.origins', ['https://a.b/']), /cors\.origins: .*"https:\/\/a\.b\/"/],
  'any origin': [config('http.cors.origins', '*'), /config\.http\.cors\.origins: expected an origin/],
  'a proxy by name': [config('http.trusted_proxies', ['proxy']), /config\.http\.trusted_proxies: .*"proxy"/],
  'a network that is too narrow': [config('http.trusted_proxies', '10.0.0.0/33'), /trusted_proxies: .*0\/33"/],
  'an original node by name': [config('relay.original_nodes', ['x']), /config\.relay\.original_nodes: .*"x"/],
  'a seed with a wrong port': [config('gossip.hosts', ['a:99999']), /config\.gossip\.hosts: .*"a:99999"/],
  'a seed with two ports': [config('gossip.hosts', ['a:1:2']), /config\.gossip\.hosts: .*"a:1:2"/],
  'a long label': [config('gossip.label', 'x'.repeat(256)), /config\.gossip\.label: expected at most 255 bytes/],
  'a header with its value': [
    config('webhook.headers', ['Authorization: x']),
    /config\.webhook\.headers: .*"Authorization: x"/,
  ],
  'keys from another place': [
    { config: { auth: ['jwt'], jwt: { jwks: 'ftp://a/b' } }, secret: proof },
    /config\.jwt\.jwks: .*URL.*"ftp:\/\/a\/b"/,
  ],
  'keys by a user': [{ config: { auth: 'jwt', jwt: { jwks: 'https://u:p@a/b' } }, secret: proof }, /config\.jwt\.jwks: /],
  'a key that is no PEM': [{ config: { auth: 'jwt' }, secret: { ...proof, jwtKey: 'x' } }, /secret\.jwtKey: .*PEM/],
  'files that nothing mounts': [
    {
      config: {
        webhook: { secret_file: '/etc/sse-cluster/secrets/hook', ca_file: '/etc/sse-cluster/secrets/ca.pem' },
        token: { file: '/etc/sse-cluster/secrets/tokens.json' },
      },
    },
    /config: .*\/tokens\.json;[^]*config: .*\/ca\.pem;[^]*config: .*\/hook; .*secret\.files/,
  ],
  'files of reserved names': [
    { secret: { files: { 'gossip-key': 'x', 'jwt-secret': 'x', 'tokens.json': '{}' } } },
    /secret\.files: gossip-key .*secret\.gossipKey[^]*secret\.jwtSecret[^]*secret\.tokens/,
  ],
  'a secret of several lines, one short': [
    { secret: { clusterSecret: 'long-enough\nshort\n' } },
    /secret\.clusterSecret: .*8 bytes.*got 2/,
  ],
  'a secret below a comment': [{ secret: { clusterSecret: '# a line\nlong-enough' } }, /clusterSecret: .*#.*got 2/],
  'more than four secrets': [{ secret: { clusterSecret: lines(5) } }, /secret\.clusterSecret: .*at most 4.*got 5/],
  'a secret of an empty line': [{ secret: { clusterSecret: '\n' } }, /secret\.clusterSecret: .*line breaks/],
  'a token until 25 h': [expiring('2037-01-31T25:00:00Z'), /secret\.tokens: a .*time, 2037-01-31T25/],
  'a token until before all time': [expiring('1969-12-31T00:00:00Z'), /secret\.tokens: a .*time, 1969/],
  'a name with a tab': [called('a\tb'), /secret\.tokens: .*"a\\tb" .*control/],
  'a name of many bytes': [called('é'.repeat(129)), /secret\.tokens: .*"é+" .*256 bytes/],
  'a server by name': [config('dns.server', 'foo:53'), /config\.dns\.server: expected a numeric address.*"foo:53"/],
  'a server of IPv6 without brackets': [config('dns.server', 'fd00::a'), /config\.dns\.server: .*"fd00::a"/],
  'a server without a port behind its colon': [config('dns.server', '10.0.0.1:'), /config\.dns\.server: /],
  'a port by two words': [dns({ service: 'a b' }), /config\.dns\.service: .*"a b"/],
  'a port without a name': [dns({ service: '' }), /config\.dns\.service: .*""/],
  'no name to look up': [dns({ name: '' }), /config\.dns\.name: .*""/],
  'a name that is none': [dns({ name: 'a..b' }), /config\.dns\.name: expected a DNS name.*"a\.\.b"/],
  'no transport': [config('transport', ''), /config\.transport: .*""/],
  'a webhook of no port': [
    { config: { auth: ['webhook'], webhook: { url: 'https://a:99999/' } }, secret: proof },
    /config\.webhook\.url: .*65535.*"https:\/\/a:99999\/"/,
  ],
  'keys of no port': [config('jwt.jwks', 'https://a:99999/'), /config\.jwt\.jwks: .*99999/],
  'a secret of the webhook with a blank': [hook('a b'), /secret\.files\.hook: .*printable/],
  'a private key': [
    { config: { auth: 'jwt' }, secret: { ...proof, jwtKey: privately } },
    /secret\.jwtKey: .*private key/,
  ],
  'a token until 31 February': [expiring('2037-02-31T00:00:00Z'), /secret\.tokens: a .*date, 2037-02-31/],
});

unshapely({
  'authorities by a relative path': [{ tls: { enabled: true, existingSecret: 's', caFile: 'ca.crt' } }, '/tls/caFile'],
});

taken({
  'times and sizes at their bounds': {
    config: {
      cluster: { start_timeout: '10m' },
      limits: { headers: '256B', header_time: '10ms' },
      dns: { interval: '1d' },
      history: { peer_timeout: '1m' },
      stream: { heartbeat: '1s', send_buffer: 0 },
    },
    startupProbe: { failureThreshold: 700 },
  },
  'origins, proxies and nodes': {
    config: {
      http: {
        cors: { enabled: true, origins: 'https://a.b,http://[::1]:8080,app+x://y' },
        trusted_proxies: ['10.0.0.10', '10.0.0.0/8', 'fd00::/8', '::1/128'],
      },
      relay: { original_nodes: ['10.0.0.1', 'fd00::1'] },
      gossip: { hosts: ['a', 'a.b.:1', '[::1]:65535', '10.0.0.1:42000'], label: 'x'.repeat(255) },
    },
    networkPolicy: { extraIngress: [{ ports: [{ port: 42000, protocol: 'UDP' }] }] },
  },
  'any original node': config('relay.original_nodes', '*'),
  'a key in PEM': { config: { auth: 'jwt' }, secret: { ...proof, jwtKey: key } },
  'a file of secret.files': hook('x\r\n'),
  'secrets of lines': { secret: { clusterSecret: `${lines(4)}\r\n\n` } },
  'one secret from # on': { secret: { clusterSecret: '#a' } },
  'a name of 256 bytes': called('é'.repeat(128)),
  'servers of both families': dns({ server: '[fd00::a]:5353', name: 'a_b.example.org.', service: 'a-b' }),
  'a server without a port': dns({ server: '10.96.0.10' }),
  'a token until 29 February': expiring('2036-02-29T00:00:00Z'),
});
