// The package sse-cluster in a Debian that has only what the package asks for.
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root as here } from '../harness/process.mjs';
import { command, kafka, newer, node, packageTest, plugins, postgres, root, roundTrip, sdk, told } from './root.mjs';

/** Every file of a root with its kind, rights and owner, but for the notes of dpkg and of those who keep accounts. */
function everything(where) {
  const list = where.told(['find', '/', '-xdev', '-printf', '%p %y %m %u:%g\n']).split('\n').sort();
  const notes = /^\/(proc|tmp|var\/(log|cache)|var\/lib\/dpkg)\b|^\/etc\/(passwd|group|shadow|gshadow|sub[ug]id)- /;
  return list.filter((line) => !notes.test(line)).join('\n');
}

/** How the unit starts the server. */
function started(where) {
  const unit = where.read('lib/systemd/system/sse-cluster.service');
  assert.match(unit, /^User=sse-cluster$/m);
  return unit.match(/^ExecStart=(.*)$/m)[1].split(' ');
}

const asUser = ['setpriv', '--reuid=sse-cluster', '--regid=sse-cluster', '--clear-groups', '--no-new-privs'];

packageTest('lintian finds no error, and no warning but those that a package outside of Debian must have', () => {
  const without = [
    'bogus-mail-host,bogus-mail-host-in-debian-changelog', // who releases says who maintains: SSE_MAINTAINER
    'initial-upload-closes-no-bugs', // no bug of Debian asks for this package
    'package-has-long-file-name', // of a tree with changes; the limit is for Debian's discs
  ].join();
  const args = ['--fail-on', 'error,warning', '--suppress-tags', without, node(), sdk(), kafka(), postgres()];
  const { status, output } = command('lintian', ['--allow-root', ...args]);
  assert.equal(status, 0, output);
});

packageTest('it installs, runs as its own user, and publishes and subscribes', async (undo) => {
  const debian = root(undo, 'run');
  debian.install(node());
  assert.match(debian.told(['getent', 'passwd', 'sse-cluster']), /:\/usr\/sbin\/nologin$/m);
  assert.equal(debian.told(['dpkg', '--verify', 'sse-cluster']), '');
  const listed = debian.told(['sse-cluster', 'plugins']);
  for (const name of plugins) assert.match(listed, new RegExp(` ${name} `));
  assert.doesNotMatch(listed, /cannot be loaded/);
  const server = await debian.serve(undo, started(debian), { wrap: asUser });
  assert.match(roundTrip(debian, 'sse-cluster', server), /published.*\nresumed/);
  assert.equal(await server.stop(), 0, server.log);
});

packageTest('its configuration listens on this host alone, and an own one survives an upgrade', async (undo) => {
  const debian = root(undo, 'run');
  debian.install(node());
  const config = '/etc/sse-cluster/config.json';
  assert.equal(JSON.parse(debian.read(config)).http.address, '127.0.0.1');
  debian.told(['sse-cluster', 'check', '--config', config]);
  appendFileSync(debian.file(config), '\n');
  const mine = debian.read(config);
  debian.install(newer(undo));
  assert.match(debian.told(['dpkg', '--status', 'sse-cluster']), /^Version: 9\.9-1$/m);
  assert.equal(debian.read(config), mine);
});

packageTest('its configuration is for root and the service alone, unless it was made otherwise', async (undo) => {
  const debian = root(undo, 'run');
  debian.install(node());
  const config = '/etc/sse-cluster/config.json';
  const rights = () => debian.told(['stat', '--format', '%a %U:%G', config]).trim();
  assert.equal(rights(), '640 root:sse-cluster');
  debian.told(['chmod', '600', config]);
  debian.install(newer(undo));
  assert.equal(rights(), '600 root:sse-cluster');
});

packageTest('what README and the manuals link to is there', async (undo) => {
  const debian = root(undo, 'run');
  debian.install(node());
  const pages = debian.told(['find', '/usr/share/doc/sse-cluster', '-name', '*.md']).trim().split('\n');
  assert.ok(pages.length > 20, pages.join());
  const sources = /\.(json|yaml|mjs|service\.in)$|\/(CHANGELOG\.md|LICENSE|decisions|example|config|ci)\/?$/;
  for (const page of pages)
    for (const [, link] of debian.read(page).matchAll(/\]\(([^)#:\s]+)(?:#[^)]*)?\)/g)) {
      const target = join(page, '..', link);
      assert.ok(sources.test(target) || existsSync(debian.file(target)), `${page}: ${link}`);
    }
});

packageTest('its programs are hardened', async (undo) => {
  const debian = root(undo, 'run');
  debian.install(node());
  const folder = 'usr/lib/sse-cluster/plugins';
  for (const name of ['usr/bin/sse-cluster', ...readdirSync(debian.file(folder)).map((file) => `${folder}/${file}`)]) {
    const file = debian.file(name);
    assert.match(told('readelf', ['--dynamic', file]), /BIND_NOW|FLAGS_1.*\bNOW\b/, name);
    assert.match(told('readelf', ['--segments', '--wide', file]), /GNU_RELRO/, name);
    if (!name.endsWith('open.so')) assert.match(told('nm', ['--dynamic', file]), /__stack_chk_fail/, name);
  }
  assert.match(told('nm', ['--dynamic', debian.file('usr/bin/sse-cluster')]), /\b__\w+_chk\b(?<!stack_chk)/);
});

packageTest('the commit is a part of its version, and a build of a tag is above all others', async (undo) => {
  const debian = root(undo, 'run');
  debian.install(node());
  const version = debian.told(['sse-cluster', '--version']);
  const revision = command('git', ['-C', here, 'rev-parse', '--short=12', 'HEAD']).stdout.trim();
  assert.ok(!revision || version.includes(`+${revision}`), version);
  const packaged = told('dpkg-deb', ['--field', node(), 'Version']).trim();
  const [plain] = version.match(/\d+\.\d+\.\d+/);
  assert.equal(command('dpkg', ['--compare-versions', packaged, 'le', `${plain}-1`]).status, 0, packaged);
});

packageTest('purge leaves nothing behind but its user, whose number nobody else is to get', async (undo) => {
  const debian = root(undo, 'run');
  const files = everything(debian);
  debian.install(node());
  assert.notEqual(everything(debian), files);
  assert.ok(existsSync(debian.file('etc/systemd/system/multi-user.target.wants')));
  debian.told(['dpkg', '--remove', 'sse-cluster']);
  assert.ok(existsSync(debian.file('etc/sse-cluster/config.json')), 'removed is not purged');
  debian.told(['dpkg', '--purge', 'sse-cluster']);
  assert.equal(everything(debian), files);
  assert.match(debian.told(['getent', 'passwd', 'sse-cluster']), /:\/usr\/sbin\/nologin$/m);
  assert.equal(debian.run(['dpkg', '--status', 'sse-cluster']).status, 1);
});

/** A manual page as it is read; throws where mandoc or groff has anything to say about it. */
function rendered(page) {
  const lint = command('mandoc', ['-T', 'lint', '-W', 'warning', page]);
  assert.equal(`${lint.status}${lint.output}`, '0');
  const env = { ...process.env, MAN_KEEP_FORMATTING: '', MANWIDTH: '100', LC_ALL: 'C.UTF-8' };
  const shown = command('man', ['--warnings=w', '--local-file', page], { env });
  assert.equal(`${shown.status}${shown.stderr}`, '0');
  return shown.stdout;
}

packageTest('the manual page is well-formed and has every option', async (undo) => {
  const debian = root(undo, 'run');
  debian.install(node());
  const shown = rendered(debian.file('usr/share/man/man1/sse-cluster.1.gz'));
  const options = JSON.parse(debian.told(['sse-cluster', 'options', '--format', 'json']));
  assert.ok(options.length > 50);
  for (const { key, env: variable } of options) {
    assert.ok(shown.includes(`--${key} `), key);
    assert.ok(shown.includes(variable), variable);
  }
});

packageTest('the manual page of sse-plugin-check has what its help says', async (undo) => {
  const debian = root(undo, 'dev');
  debian.install(node(), sdk());
  const shown = rendered(debian.file('usr/share/man/man1/sse-plugin-check.1.gz'));
  const flags = debian.run(['sse-plugin-check', '--help']).output.match(/--[a-z]+/g);
  assert.ok(flags.length > 3);
  for (const flag of flags) assert.ok(shown.includes(flag), flag);
});
