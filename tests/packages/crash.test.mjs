// The debug symbols of a release resolve the crashes of its packages.
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { machine } from 'node:os';
import { basename, join } from 'node:path';
import { buildIdOf, crashOf, withoutCoreDump } from '../harness/crash.mjs';
import { Node } from '../harness/node.mjs';
import { root as top } from '../harness/process.mjs';
import { until } from '../harness/wait.mjs';
import { command, folder, kafka, node, packageTest, postgres, released, sdk, told, unpack } from './root.mjs';

const symbols = () => released(new RegExp(`^sse-cluster-debug-symbols-[\\d.]+-${machine()}\\.tar\\.xz$`));

/** Each function unpacks its packages into a folder, and returns the installation prefix. */
const installers = {
  'Debian packages': (path) => {
    for (const file of [node(), sdk(), kafka(), postgres()]) told('dpkg-deb', ['--extract', file, path]);
    return join(path, 'usr');
  },
  tarball: (path) => {
    unpack(path);
    return path;
  },
};

/** Returns the commands with which the manual resolves a backtrace. */
function documentedCommands() {
  const page = readFileSync(join(top, 'docs/troubleshooting.md'), 'utf8');
  return page.match(/^tar -xf sse-cluster-debug-symbols[^`]*/m)[0];
}

/** Crashes a node while its main thread waits for signals, and returns the log. */
async function crashLog(undo, prefix, format) {
  const env = { PLUGINS_PATH: '' };
  const server = new Node(
    { log: { format } },
    { program: join(prefix, 'bin/sse-cluster'), env, prefix: withoutCoreDump },
  );
  undo.push(() => server.dispose());
  await server.start();
  const proc = `/proc/${server.program.child.pid}`;
  await until('the node opens its signalfd', () => command('ls', ['-l', `${proc}/fd`]).stdout.includes('signalfd'));
  await until('the main thread sleeps', () => /^State:\s+S/m.test(readFileSync(`${proc}/status`, 'utf8')));
  server.program.signal('SIGSEGV');
  const { signal, log } = await crashOf(server);
  assert.equal(signal, 'SIGSEGV', log);
  return log;
}

for (const [name, install] of Object.entries(installers)) {
  packageTest(`the manual's commands resolve a crash to source lines: ${name}`, async (undo, t) => {
    const [prefix, cwd] = [install(folder(undo)), folder(undo)];
    copyFileSync(symbols(), join(cwd, basename(symbols())));
    for (const format of ['text', 'json']) {
      writeFileSync(join(cwd, 'node.log'), await crashLog(undo, prefix, format));
      const backtrace = told('sh', ['-ec', documentedCommands()], { cwd });
      t.diagnostic(backtrace);
      assert.match(backtrace, /\bmain at \S*core\/main\.cc:\d+/);
      assert.ok(!backtrace.includes(top), 'the symbols name no folder of the build machine');
      const [, line] =
        backtrace.match(/\brun(?:\(\))? at \S*core\/kernel\/signal_loop\.cc:(\d+)/) ?? assert.fail(backtrace);
      const source = readFileSync(join(top, 'core/kernel/signal_loop.cc'), 'utf8').split('\n');
      assert.match(source[line - 1], /::poll\(/);
    }
  });

  packageTest(`each program and plugin is stripped, and has line tables among the symbols: ${name}`, (undo) => {
    const [prefix, unpacked] = [install(folder(undo)), folder(undo)];
    told('tar', ['-xf', symbols(), '-C', unpacked]);
    const files = readdirSync(prefix, { recursive: true }).filter((file) => /^bin\/.|\/plugins\/.*\.so$/.test(file));
    assert.ok(files.includes('bin/sse-cluster'), files.join());
    const hasLineTables = (file) => command('readelf', ['--sections', '--wide', file]).stdout.includes('.debug_line');
    for (const file of files) {
      const id = buildIdOf(join(prefix, file));
      assert.ok(!hasLineTables(join(prefix, file)), file);
      assert.ok(hasLineTables(join(unpacked, '.build-id', id.slice(0, 2), `${id.slice(2)}.debug`)), file);
    }
  });
}
