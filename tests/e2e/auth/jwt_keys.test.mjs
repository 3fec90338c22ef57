// auth/jwt: names of algorithms, keys that a cache has kept, and what is told about audiences.
import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import { call, text } from '../../harness/http.mjs';
import { folder, Signer } from '../../harness/jwks.mjs';
import { run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

const secret = 'a secret of at least thirty-two bytes';
const sse = { publish: ['news'] };

const post = async (node, token) =>
  (await call(node, 'POST', '/publish/news', { body: 'x', headers: { ...text, ...bearer(token) } })).status;

/** The same signer, whose tokens name another algorithm. */
const named = (signer, alg) => Object.assign(new Signer(), signer, { header: { ...signer.header, alg } });

scenario('Ed25519 is an alias of EdDSA in keys and tokens', async (stage) => {
  const path = folder(stage);
  const signers = await Promise.all(['EdDSA', 'Ed25519'].map((alg) => Signer.make(alg, `key of ${alg}`)));
  const file = join(path, 'jwks.json');
  writeFileSync(file, JSON.stringify({ keys: signers.map((signer) => signer.jwk) }));
  const node = await stage.node({ auth: ['jwt'], jwt: { jwks: file } });
  for (const signer of signers) {
    for (const alg of ['EdDSA', 'Ed25519']) {
      assert.equal(await post(node, await named(signer, alg).token({ sse })), 200, `${signer.header.kid}, ${alg}`);
    }
  }
});

scenario('Ed448 accepts only its own curve', async (stage) => {
  const part = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const path = folder(stage);
  const pairs = ['ed25519', 'ed448'].map((type) => generateKeyPairSync(type));
  const files = pairs.map(({ publicKey }, i) => {
    writeFileSync(join(path, `${i}.pem`), publicKey.export({ type: 'spki', format: 'pem' }));
    return join(path, `${i}.pem`);
  });
  const node = await stage.node({ auth: ['jwt'], jwt: { key: files } });
  const status = (alg, pair) => {
    const signed = `${part({ alg })}.${part({ sse })}`;
    return post(node, `${signed}.${sign(null, Buffer.from(signed), pair.privateKey).toString('base64url')}`);
  };
  const [small, large] = pairs;
  for (const [alg, pair] of [
    ['Ed25519', small],
    ['EdDSA', small],
    ['Ed448', large],
    ['EdDSA', large],
  ]) {
    assert.equal(await status(alg, pair), 200, alg);
  }
  for (const [alg, pair] of [
    ['Ed448', small],
    ['Ed25519', large],
    ['ed25519', small],
  ]) {
    assert.equal(await status(alg, pair), 401, alg);
  }
});

/** A server of keys behind a cache: {url, keys, asked, answer()}; `answer` gives the lines of the next answers. */
async function cachedKeys(stage) {
  const cache = { keys: [], asked: [], answer: () => ({}) };
  const server = http.createServer((request, response) => {
    cache.asked.push(request.headers);
    const body = JSON.stringify({ keys: cache.keys });
    response.writeHead(200, { 'content-type': 'application/json', ...cache.answer() }).end(body);
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  stage.defer(() => (server.closeAllConnections(), server.close()));
  cache.url = `http://127.0.0.1:${server.address().port}/keys`;
  return cache;
}

scenario('a stale JWKS from a cache does not reject a token permanently', async (stage) => {
  const [one, two] = await Promise.all(['1', '2'].map((kid) => Signer.make('ES256', kid)));
  const cache = await cachedKeys(stage);
  cache.keys = [one.jwk];
  const node = await stage.node({ auth: ['jwt'], jwt: { jwks: cache.url, jwks_min_interval: '100ms' } });
  const token = await two.token({ sse });
  const hourAgo = () => new Date(Date.now() - 3600_000).toUTCString();
  for (const lines of [() => ({ age: 100 }), () => ({ date: hourAgo() }), () => ({ age: 0, date: hourAgo() })]) {
    cache.answer = lines;
    const before = cache.asked.length;
    assert.equal(await post(node, token), 503, JSON.stringify(lines()));
    assert.ok(cache.asked.length > before);
  }
  for (const lines of [() => ({}), () => ({ age: 0 }), () => ({ date: new Date(Date.now() - 5000).toUTCString() })]) {
    cache.answer = lines;
    assert.equal(await post(node, token), 401, JSON.stringify(lines()));
  }
  cache.answer = () => ({ age: 100 });
  cache.keys = [one.jwk, two.jwk];
  assert.equal(await post(node, token), 200, 'a key that the cache has is good');
  assert.deepEqual([...new Set(cache.asked.map((headers) => headers['cache-control']))], ['no-cache']);
});

scenario('Max-Age is recognized in any letter case, and in a separate header', async (stage) => {
  const signer = await Signer.make('ES256', '1');
  const cache = await cachedKeys(stage);
  cache.keys = [signer.jwk];
  cache.answer = () => ({ 'cache-control': ['Public', 'Max-Age="1"'] });
  await stage.node({ auth: ['jwt'], jwt: { jwks: cache.url, jwks_min_interval: '100ms' } });
  await until('keys are fetched again', () => cache.asked.length >= 3, 10000);
});

scenario('start and check warn if tokens for any audience are accepted', async (stage) => {
  const warned = /jwt-any-audience/;
  const node = await stage.node({ auth: ['jwt'], jwt: { secret } });
  await until('it is told', () => warned.test(node.log));
  const checked = await run(['check', '--config', node.file]);
  assert.equal(checked.code, 0, checked.output);
  assert.match(checked.output, warned);
  const good = await stage.node({ auth: ['jwt'], jwt: { secret, audience: ['events'] }, node: { name: 'good' } });
  const issuers = join(folder(stage), 'issuers.json');
  writeFileSync(issuers, JSON.stringify({ issuers: [{ issuer: 'a', secret, audience: 'events' }] }));
  const own = await stage.node({ auth: ['jwt'], jwt: { issuers }, node: { name: 'own' } });
  for (const quiet of [good, own]) assert.doesNotMatch(quiet.log, warned);
});

scenario('a byte order mark is ignored in a secret, a token file and a configuration', async (stage) => {
  const path = folder(stage);
  const mark = '\ufeff';
  const file = (name, content) => (writeFileSync(join(path, name), mark + content), join(path, name));
  const issuers = [{ issuer: 'a', secret_file: file('a.secret', `${secret}a\r\n`), audience: 'events' }];
  const config = {
    auth: ['token', 'jwt'],
    discovery: ['gossip'],
    cluster: { secret_file: file('cluster', 'a secret of the cluster\n') },
    gossip: { secret_key_file: file('gossip', `${Buffer.alloc(32, 7).toString('base64')}\n`) },
    jwt: { secret_file: file('secret', `${secret}\n`), issuers: file('issuers', JSON.stringify({ issuers })) },
    token: { file: file('tokens', '{"tokens": []}') },
  };
  const checked = await run(['check', '--config', file('config', JSON.stringify(config))]);
  assert.equal(checked.code, 0, checked.output);
  const node = await stage.node({ auth: ['token', 'jwt'], token: config.token, jwt: config.jwt });
  const signer = (own) => Signer.make('HS256', undefined, { secret: own });
  assert.equal(await post(node, await (await signer(secret)).token({ sse })), 200);
  assert.equal(await post(node, await (await signer(`${secret}a`)).token({ sse, iss: 'a', aud: 'events' })), 200);
});
