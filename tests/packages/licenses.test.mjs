// Each package declares the licenses of the libraries that it contains, and includes their texts.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';
import { root as here } from '../harness/process.mjs';
import { pythonFor } from '../harness/python.mjs';
import { folder, kafka, node, packageTest, postgres, released, sdk, tarball, told } from './root.mjs';

const read = (...parts) => readFileSync(join(...parts), 'utf8');
const components = () => JSON.parse(read(tarball().replace(/tar\.gz$/, 'cdx.json'))).components;
const sourceOf = ({ name, purl }) => new URL(purl).searchParams.get('upstream') ?? name;
const termsOf = ({ licenses }) => licenses[0].expression.split(' AND ');

function assertCovers(expression, libraries) {
  const declared = expression.split(' AND ');
  assert.equal(declared[0], 'MIT');
  for (const library of libraries)
    for (const term of termsOf(library)) assert.ok(declared.includes(term), `${library.name}: ${term}`);
}

/** Unpacks a wheel, and returns its license metadata. The Python library `packaging` validates it. */
function licensesOfWheel(undo, pattern) {
  const script = `import json, pathlib, sys, zipfile, packaging.metadata as m
zipfile.ZipFile(sys.argv[1]).extractall(sys.argv[2])
[info] = pathlib.Path(sys.argv[2]).glob("*.dist-info")
metadata = m.Metadata.from_email((info / "METADATA").read_bytes(), validate=True)
texts = {name: (info / "licenses" / name).read_text("utf-8")[:100000] for name in metadata.license_files}
json.dump({"expression": metadata.license_expression, "texts": texts}, sys.stdout)`;
  const args = ['-c', script, released(pattern), folder(undo)];
  return JSON.parse(told(pythonFor(import.meta.dirname), args, { maxBuffer: 64 << 20 }));
}

/** The libraries that the Debian packages compile in, and for which they depend on no package of the same source. */
function compiledIn() {
  const depends = [node(), kafka(), postgres()].map((file) => told('dpkg-deb', ['--field', file, 'Depends'])).join();
  const shared = depends.match(/(?<=^|[, ])z?lib[^\s,]+/g);
  const sources = told('dpkg-query', ['--show', '--showformat', '${source:Package}\n', ...shared]).split('\n');
  const libraries = components().filter((each) => each.name.endsWith('-dev') && !sources.includes(sourceOf(each)));
  assert.ok(libraries.some(({ name }) => name === 'nlohmann-json3-dev'));
  return [...libraries, components().find(({ name }) => name === 'unicode-data')];
}

packageTest('the SBOM has a license from packaging/licenses.txt for each library', () => {
  const unlisted = components().filter((library) => termsOf(library).some((term) => term.includes('-unlisted-')));
  assert.deepEqual(unlisted.map(sourceOf), []);
  const termsFor = (source) => termsOf(components().find((library) => sourceOf(library) === source));
  assert.deepEqual(termsFor('openssl'), ['Apache-2.0']);
  assert.ok(termsFor('gnutls28').includes('LGPL-2.1-or-later'));
  assert.ok(termsFor('librdkafka').includes('Zlib'), 'the code that librdkafka bundles is covered');
});

packageTest('the wheel with the executable declares the license of each library, and includes its text', (undo) => {
  const { expression, texts } = licensesOfWheel(undo, new RegExp(`^sse_cluster_server-.*_${machine()}\\.whl$`));
  assertCovers(expression, components());
  assert.equal(texts.LICENSE, read(here, 'LICENSE'));
  for (const name of [...components().map((library) => library.name), 'common-licenses/LGPL-3'])
    assert.match(texts[`bundled/${name}`] ?? '', /copyright/i, name);
});

packageTest('the wheels without an executable declare only our own license', (undo) => {
  const expected = { expression: 'MIT', texts: { LICENSE: read(here, 'LICENSE') } };
  assert.deepEqual(licensesOfWheel(undo, /^sse_cluster_server-.*-any\.whl$/), expected);
  assert.deepEqual(licensesOfWheel(undo, /^sse_cluster-.*-any\.whl$/), expected);
});

packageTest("the server's npm package declares the license of each library, and includes its text", (undo) => {
  const path = folder(undo);
  told('tar', ['-xzf', released(/^sse-cluster-server-.*\.tgz$/), '-C', path, '--strip-components=1']);
  assertCovers(JSON.parse(read(path, 'package.json')).license, components());
  for (const { name } of components())
    assert.match(read(path, `programs/linux-${machine()}/share/doc/sse-cluster/licences`, name), /copyright/i, name);
});

packageTest('the Debian packages have the notice of each library that is compiled in, and refer to it', (undo) => {
  const path = folder(undo);
  for (const file of [node(), sdk(), kafka(), postgres()]) told('dpkg-deb', ['--extract', file, path]);
  for (const library of compiledIn()) {
    const notice = `/usr/share/doc/sse-cluster/${sourceOf(library)}/copyright`;
    assert.match(read(path, notice), /copyright/i);
    for (const name of ['sse-cluster', 'sse-cluster-dev', 'sse-cluster-kafka', 'sse-cluster-postgres'])
      assert.ok(read(path, 'usr/share/doc', name, 'copyright').includes(notice), `${name}: ${notice}`);
  }
});

packageTest("the image's label covers the libraries that are compiled in, and Debian's packages", () => {
  const [, label] = read(here, 'Dockerfile').match(/image\.licenses="(.*)"/);
  assertCovers(label, compiledIn());
  assert.match(label, / AND LicenseRef-Debian-packages$/);
});
