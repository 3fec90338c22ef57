// Request formats that publishers commonly send: no data is lost or misinterpreted.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { assertProblem, call, identity, json, ndjson, text } from '../../harness/http.mjs';
import { folder } from '../../harness/jwks.mjs';
import { curl, requestsPost } from '../../harness/publishers.mjs';
import { scenario } from '../../harness/stage.mjs';

/** A node, the URL of a channel of it, and a reader of that. */
async function channel(stage, config) {
  const node = await stage.node(config);
  return { node, url: `http://127.0.0.1:${node.port}/publish/c`, reader: await stage.subscribe(node, '/subscribe/c') };
}

const post = (node, body, headers, path = '/publish/c') => call(node, 'POST', path, { body, headers });

scenario('curl -d publishes text, JSON and forms without further options', async (stage) => {
  const { url, reader } = await channel(stage);
  for (const [args, data] of [
    [['-d', 'hello'], 'hello'],
    [['-d', '{"data":"hello"}'], '"hello"'],
    [['-d', 'a=1&b=2'], 'a=1&b=2'],
    [['-H', 'Content-Type:', '-d', 'a+b%21'], 'a+b%21'],
    [['-H', 'Content-Type:', '-d', ' {"data":1}'], '1'],
    [['-d', 'data=a+b%21'], 'a b!'],
    [['--data-urlencode', 'data=grün & blau'], 'grün & blau'],
    [['-F', 'data=a & b'], 'a & b'],
  ]) {
    const answer = await curl(...args, url);
    assert.equal(answer.status, 200, answer.body);
    assert.match(JSON.parse(answer.body).id, identity);
    assert.equal((await reader.next()).data, data);
  }
  const broken = await curl('-d', '{"data":hello}', url);
  assert.match(assertProblem(broken, 400).detail, /^body: byte 8: /);
  assertProblem(await curl('-d', '', url), 400);
});

scenario("Python's requests.post publishes its data argument", async (stage) => {
  const { url, reader } = await channel(stage);
  assert.equal(await requestsPost(url, 'data="hello"'), 200);
  assert.equal(await requestsPost(url, 'data="grün".encode()'), 200);
  assert.equal(await requestsPost(url, `data={"data": "a & b", "event": "tick", "id": "7", "retry": 5}`), 200);
  assert.equal(await requestsPost(url, 'data=iter([b"in ", b"pieces"])'), 200);
  assert.equal(await requestsPost(url, 'json={"data": [1]}'), 200);
  assert.deepEqual(await reader.take(5), ['hello', 'grün', 'a & b', 'in pieces', '[1]']);
  const { id, event, retry } = reader.events[2];
  assert.deepEqual([id, event, retry], ['7', 'tick', '5']);
});

scenario('a batch needs no content type', async (stage) => {
  const { node, reader } = await channel(stage);
  const file = join(folder(stage), 'events');
  writeFileSync(file, '\ufeff{"channel":"c","data":1}\n{"channel":"c","data":2}\n');
  const batch = `http://127.0.0.1:${node.port}/publish`;
  assert.equal((await curl('--data-binary', `@${file}`, batch)).status, 200);
  const typed = ['-H', 'Content-Type: application/x-ndjson'];
  assert.equal((await curl(...typed, '--data-binary', `@${file}`, batch)).status, 200);
  assert.deepEqual(await reader.take(4), ['1', '2', '1', '2']);
  assertProblem(await curl('-d', 'hello', batch), 415);
});

scenario('a compressed body returns 415 with the accepted encodings', async (stage) => {
  const { node, reader } = await channel(stage);
  const body = gzipSync('{"data":1}');
  for (const coding of ['gzip', 'x-gzip', 'deflate', 'br', 'zstd', 'compress', 'snappy', 'identity, GZIP']) {
    for (const [path, type] of [
      ['/publish/c', json],
      ['/publish/c', text],
      ['/publish', ndjson],
    ]) {
      const answer = await post(node, body, { ...type, 'content-encoding': coding }, path);
      assert.match(assertProblem(answer, 415).detail, /^content-encoding: /);
      assert.equal(answer.headers['accept-encoding'], 'identity');
    }
  }
  for (const coding of ['identity', 'utf-8', '']) {
    assert.equal((await post(node, coding, { ...text, 'content-encoding': coding })).status, 200);
  }
  assert.deepEqual(await reader.take(3), ['identity', 'utf-8', '']);
});

scenario('text in another charset arrives as UTF-8, and UTF-8 is unchanged', async (stage) => {
  const { node, reader } = await channel(stage);
  const named = (charset) => ({ 'content-type': `text/plain; charset=${charset}` });
  for (const [bytes, charset] of [
    [Buffer.from('grün', 'latin1'), 'ISO-8859-1'],
    [Buffer.from('grün', 'utf16le'), 'utf-16le'],
    [Buffer.from('\ufeffgrün', 'utf16le'), 'utf-16'],
    [Buffer.from('\ufeffgrün', 'utf16le'), 'utf-8'],
    [Buffer.from('grün'), 'ISO-8859-1'],
    [Buffer.from('grün'), 'no-such-charset'],
    [Buffer.from('\ufeffgrün'), 'utf-8'],
  ]) {
    assert.equal((await post(node, bytes, named(charset))).status, 200);
    assert.equal((await reader.next()).data, 'grün', charset);
  }
  assertProblem(await post(node, Buffer.from('grün', 'latin1'), named('no-such-charset')), 415);
  assertProblem(await post(node, Buffer.from('grün', 'latin1'), text), 400);
  assert.equal((await post(node, '\ufeff{"data":"grün"}', json)).status, 200);
  const latin = { 'content-type': 'application/json; charset=iso-8859-1' };
  assert.equal((await post(node, Buffer.from('{"data":"grün"}', 'latin1'), latin)).status, 200);
  assert.deepEqual(await reader.take(2), ['"grün"', '"grün"']);
});

scenario('a POST without a length returns 411, and its body is not parsed as a request', async (stage) => {
  const { node, reader } = await channel(stage);
  for (const version of ['1.1', '1.0']) {
    const device = await stage.wire(node);
    device.send(`POST /publish/c HTTP/${version}\r\nHost: h\r\nContent-Type: text/plain\r\n\r\ntemperature=21.5`);
    const answer = await device.drained();
    assert.match(answer, /^HTTP\/1\.1 411 [^]*"Content-Length: /);
    assert.equal(answer.match(/HTTP\/1\.1 /g).length, 1);
  }
  const bodiless = await stage.wire(node);
  const empty = 'POST /publish/c HTTP/1.1\r\nHost: h\r\nContent-Type: text/plain\r\nContent-Length: 0\r\n\r\n';
  bodiless.send(`DELETE /channel/other HTTP/1.1\r\nHost: h\r\n\r\n${empty}`);
  bodiless.send('POST /publish/c HTTP/1.0\r\nContent-Type: text/plain\r\nContent-Length: 3\r\n\r\nold');
  await bodiless.drained();
  assert.deepEqual(
    bodiless.responses().map(({ status }) => status),
    [204, 200, 200],
  );
  assert.deepEqual(await reader.take(2), ['', 'old']);
});

scenario('an empty Expect header and a space after a chunk size are accepted', async (stage) => {
  const { node, url, reader } = await channel(stage);
  assert.equal((await curl('-H', 'Expect;', '-d', 'one', url)).status, 200);
  assert.equal((await curl('--http2-prior-knowledge', '-H', 'Expect;', '-d', 'two', url)).status, 200);
  const wire = await stage.wire(node);
  wire.send('POST /publish/c HTTP/1.1\r\nHost: h\r\nContent-Type: text/plain\r\nTransfer-Encoding: chunked\r\n\r\n');
  wire.send('5 ;x=y\r\nthree\r\n0\r\n\r\n');
  await wire.expect(/^HTTP\/1\.1 200 /);
  assert.deepEqual(await reader.take(3), ['one', 'two', 'three']);
});

scenario('the response lists ignored fields', async (stage) => {
  for (const publish of [{}, { wait: 'peers' }]) {
    const node = await stage.node({ publish });
    const typo = await post(node, '{"data":1,"evnt":"tick","channel":"x","client":"ann"}', json);
    assert.equal(typo.status, 200);
    const { id, ignored } = typo.json();
    assert.match(id, identity);
    assert.deepEqual(ignored, ['evnt', 'channel', 'client']);
    const known = await post(node, '{"data":1,"event":"tick","channel":"c"}', json);
    assert.equal(known.body, `{"id":"${known.json().id}"}`);
    const lines = '{"channel":"c","data":1,"evnt":1}\n{"channel":"c","data":1}\n{"channel":"c","dta":1}';
    const batch = await post(node, lines, ndjson, '/publish');
    assert.equal(batch.status, 207);
    const [first, second, third] = batch.json().results;
    assert.deepEqual([first.ignored, Object.keys(second), third.status], [['evnt'], ['id'], 400]);
  }
});

scenario('the response has a hint if a JSON event was parsed as text', async (stage) => {
  for (const publish of [{}, { wait: 'peers' }]) {
    const node = await stage.node({ publish });
    const url = `http://127.0.0.1:${node.port}/publish/c`;
    const answer = await fetch(url, { method: 'POST', body: JSON.stringify({ data: { price: 12 } }) });
    assert.equal(answer.status, 200);
    assert.match((await answer.json()).hint, /Content-Type is text\/plain.*application\/json/);
  }
});

scenario('a long list of ignored fields is truncated', async (stage) => {
  const node = await stage.node();
  const members = Array.from({ length: 1000 }, (_, i) => [`${i}${'ü'.repeat(500)}`, 0]);
  const answer = await post(node, JSON.stringify({ data: 1, ...Object.fromEntries(members) }), json);
  assert.equal(answer.json().ignored.length, 8);
  assert.ok(answer.body.length < 1024, answer.body);
});

scenario('curl receives the error for an oversized body over HTTP/2', async (stage) => {
  const { url, reader } = await channel(stage, { limits: { body: '100KiB' } });
  const file = join(folder(stage), 'large');
  for (const [size, chunked] of [
    [102401, false],
    [5_000_000, false],
    [5_000_000, true],
  ]) {
    writeFileSync(file, 'x'.repeat(size));
    const more = chunked ? ['-H', 'Content-Length:'] : [];
    const answer = await curl('--http2-prior-knowledge', ...more, '--data-binary', `@${file}`, url);
    assert.equal(answer.code, 0);
    const { detail } = assertProblem(answer, 413, 'too-large');
    assert.match(detail, new RegExp(`^body: .* 102400 .*limits\\.body.* ${chunked ? 'more' : size}$`));
  }
  assert.equal((await curl('--http2-prior-knowledge', '-d', 'small', url)).status, 200);
  assert.equal((await reader.next()).data, 'small');
});
