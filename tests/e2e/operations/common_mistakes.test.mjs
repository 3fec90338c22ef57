// Common beginner mistakes, and the error responses that explain them.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { call, json, ndjson } from '../../harness/http.mjs';
import { Signer, folder } from '../../harness/jwks.mjs';
import { run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { post, secret, tenantNode, tokenOf } from '../../harness/tenants.mjs';
import { bearer, newToken } from '../../harness/tokens.mjs';

scenario('a flag that other programs have is rejected with the name of ours', async () => {
  for (const [line, expected] of [
    ['dev -p 9000', /got "-p"; did you mean --http\.port\?/],
    ['check -log.level=debug', /did you mean --log\.level\?/],
    ['check -v', /two dashes.*see sse-cluster check --help/],
    ['publish news -e greeting hello', /did you mean --event\?/],
    ['token jwt --sub anna', /use --name .* or --subscribe/],
    ['token jwt --exp 1h', /did you mean --expires\?/],
  ]) {
    const { code, stderr } = await run(line.split(' '));
    assert.equal(code, 78, line);
    assert.match(stderr, expected);
  }
});

scenario('a rejection names the mistake in a token', async (stage) => {
  const node = await tenantNode(stage);
  const withBreak = await Signer.make('HS256', undefined, { secret: `${secret}\n` });
  const mistakes = [
    [403, /only \{sub\}/, await tokenOf({ sub: 'a', sse: { subscribe: ['t/{tenant}/*'] } })],
    [403, /only at the end/, await tokenOf({ sub: 'a', sse: { subscribe: ['t/*/orders'] } })],
    [403, /no identity/, await tokenOf({ sse: { subscribe: ['t/{sub}/*'] } })],
    [403, /"read" is ignored/, await tokenOf({ sub: 'a', sse: { read: ['t/*'] } })],
    [401, /line break/, await withBreak.token({ sub: 'a', sse: { subscribe: ['*'] } })],
    [401, /JSON Web Token/, 'undefined'],
  ];
  for (const [status, cause, token] of mistakes) {
    const answer = await call(node, 'GET', '/subscribe/t/a/orders', { headers: bearer(token) });
    assert.equal(answer.status, status);
    assert.match(answer.json().detail, cause);
  }
});

scenario('a response names the mistake in a publish', async (stage) => {
  const node = await stage.node();
  const own = await call(node, 'POST', '/publish/c', { body: '{"id":7,"state":"paid"}', headers: json });
  assert.equal(own.status, 400);
  assert.match(own.json().detail, /\{"data": …\}/);
  const array = await call(node, 'POST', '/publish', { body: '[{"channel":"c","data":1}]', headers: ndjson });
  assert.equal(array.status, 207);
  assert.match(array.json().results[0].detail, /got an array/);
  assert.deepEqual((await post(node, {}, '/publish/c?event=order')).json().ignored, ['event']);
  const form = { 'content-type': 'application/x-www-form-urlencoded' };
  const html = await call(node, 'POST', '/publish/c', { body: '<a href="/?a=1&data=2">x</a>', headers: form });
  assert.match(html.json().hint, /send text\/plain/);
});

scenario('a stream and a poll name the parameters that they ignore', async (stage) => {
  const node = await stage.node();
  const reader = await stage.subscribe(node, '/subscribe/c?latest=true&since=5m&_=17');
  await post(node, {}, '/publish/c');
  await reader.next();
  assert.match(reader.blocks.map(({ raw }) => raw).join('\n'), /^: ignored in the query: latest, since$/m);
  assert.deepEqual((await call(node, 'GET', '/events?channel=c&since=5m')).json().ignored, ['since']);
  assert.equal((await call(node, 'GET', '/events?channel=c&last=1')).json().ignored, undefined);
});

scenario('a token file may have time zone offsets and comments, and its errors name the line', async (stage) => {
  const file = join(folder(stage), 'tokens.json');
  const check = (content, ...more) => {
    writeFileSync(file, content);
    return run(['check', '--auth', 'token', '--token.file', file, ...more]);
  };
  const { row } = await newToken({ publish: 'c' });
  const rowWith = (expires) => JSON.stringify({ ...row, expires });
  for (const time of ['2099-01-31T12:00:00+00:00', '2099-01-31T12:00:00.123456-05:00']) {
    assert.equal((await check(`// keys\n# of the shop\n{"tokens": [${rowWith(time)}]}`)).code, 0);
  }
  assert.match((await check(`{"tokens": [\n${JSON.stringify(row)},\n]}`)).output, /line 3: .*remove the comma/);
  const { code, output } = await check(`{"tokens": [${JSON.stringify(row)}]}`, '--discovery', 'GOSSIP');
  assert.equal(code, 0, output);
});
