// What a node logs when it crashes. tests/fixtures/filter_crash causes the defects.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { buildIdOf, crashOf, withoutCoreDump } from '../../harness/crash.mjs';
import { call, text } from '../../harness/http.mjs';
import { probeEnvironment } from '../../harness/probe_filter.mjs';
import { binary, builtForTests, isSanitizedBuild, run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';

const skip = isSanitizedBuild && 'it does not apply: a sanitizer writes its own report';
const plugin = builtForTests('test-plugins/filter-crash.so');

const startNode = (stage, config = {}, prefix = []) =>
  stage.node({ filter: ['crash'], ...config }, { env: probeEnvironment, prefix: [...withoutCoreDump, ...prefix] });

async function causeDefect(node, defect, channel = 'loop') {
  await assert.rejects(call(node, 'POST', `/publish/${channel}`, { headers: text, body: defect }));
  return crashOf(node);
}

/** Returns the one `crashed` message of a JSON log, and the fields of its frames. */
function reportIn(log) {
  const lines = log.split('\n').filter((line) => line.includes('"crash'));
  const [crashed, ...frames] = lines.map((line) => JSON.parse(line));
  assert.equal(crashed?.id, 'crashed', log);
  assert.deepEqual(
    frames.map(({ id, fields }) => `${id} ${fields.frame}`),
    frames.map((_, index) => `crash-frame ${index}`),
  );
  return { crashed, frames: frames.map(({ fields }) => fields) };
}

/** Returns the function and source line of the innermost frame in the plugin. */
function innermostInPlugin(frames) {
  const { offset, build_id } = frames.find(({ file }) => file === 'filter-crash.so');
  assert.equal(build_id, buildIdOf(plugin));
  return execFileSync('addr2line', ['-Cfpe', plugin, offset], { encoding: 'utf8' });
}

scenario(
  'each fatal signal is logged with the version, the build ID and a backtrace, and ends the node',
  async (stage) => {
    const version = (await run(['--version'])).stdout.trim().split(' ')[1];
    for (const name of ['SIGSEGV', 'SIGBUS', 'SIGFPE', 'SIGILL', 'SIGABRT', 'SIGTRAP', 'SIGSYS']) {
      const node = await startNode(stage);
      const before = Date.now();
      node.program.signal(name);
      const { signal, log } = await crashOf(node);
      assert.equal(signal, name);
      const { crashed, frames } = reportIn(log);
      const build_id = buildIdOf(binary);
      assert.deepEqual(crashed.fields, { signal: name, sender_pid: String(process.pid), version, build_id });
      assert.deepEqual([crashed.level, crashed.severity, crashed.component], ['error', 'ERROR', 'kernel']);
      assert.ok(before <= Date.parse(crashed.time) && Date.parse(crashed.time) <= Date.now(), crashed.time);
      assert.equal(frames.find(({ file }) => file === 'sse-cluster').build_id, build_id);
    }
  },
  { skip, seconds: 60 },
);

const defects = [
  ['null write', 'SIGSEGV', 'writeToNull'],
  ['null call', 'SIGSEGV', 'callNull'],
  ['stack overflow', 'SIGSEGV', 'overflowStack'],
  ['exception', 'SIGABRT', 'throwError'],
  ['corrupt stack', 'SIGABRT', 'abortWithCorruptStack'],
];
const threads = { loop: 'an event loop', thread: "a plugin's own thread" };

for (const [defect, expected, culprit] of defects) {
  for (const [channel, thread] of Object.entries(threads)) {
    scenario(
      `the backtrace leads to the defect: ${defect} on ${thread}`,
      async (stage) => {
        const { signal, log } = await causeDefect(await startNode(stage), defect, channel);
        assert.equal(signal, expected, log);
        const { frames } = reportIn(log);
        assert.match(innermostInPlugin(frames), new RegExp(`${culprit}.* at .*filter_crash\\.cc:\\d+`));
        assert.ok(frames.length <= 64, `${frames.length} frames`);
        if (defect === 'exception') assert.match(log, /nobody catches this/);
      },
      { skip },
    );
  }
}

scenario(
  'a text log has the report as text',
  async (stage) => {
    const { log } = await causeDefect(await startNode(stage, { log: { format: 'text' } }), 'null write');
    assert.match(log, /^[\dT:.-]{23}Z error kernel crashed: .* signal=SIGSEGV address=0x0 version=\S+ build_id=\w+$/m);
    assert.match(
      log,
      /Z error kernel crash-frame: backtrace frame=0 file=filter-crash\.so offset=0x\w+ build_id=\w+$/m,
    );
  },
  { skip },
);

scenario(
  'a crash ends the node even if nobody reads its log',
  async (stage) => {
    const { signal } = await causeDefect(await startNode(stage), 'blocked log');
    assert.equal(signal, 'SIGSEGV');
  },
  { skip },
);

scenario(
  'a crash ends a node that is the first process of a container',
  async (stage) => {
    for (const [defect, statuses] of [
      ['null write', [139, 'SIGSEGV']],
      ['exception', [134]],
    ]) {
      const node = await startNode(stage, {}, ['unshare', '--pid', '--kill-child']);
      const { code, signal, log } = await causeDefect(node, defect);
      assert.ok(statuses.includes(code ?? signal), `${defect}: ${code ?? signal}`);
      assert.ok(reportIn(log).frames.length > 0);
    }
  },
  { skip: skip || (spawnSync('unshare', ['--pid', '--fork', 'true']).status !== 0 && 'needs root and namespaces') },
);

scenario(
  'a sanitizer keeps its own report',
  async (stage) => {
    const node = await startNode(stage);
    // UBSan would report a null pointer before the signal, and ThreadSanitizer hangs after a stack overflow.
    const hasThreadSanitizer = binary.includes('/tsan/');
    if (hasThreadSanitizer) node.program.signal('SIGSEGV');
    const { log } = await (hasThreadSanitizer ? crashOf(node) : causeDefect(node, 'stack overflow'));
    assert.match(log, /ERROR: \w+Sanitizer/);
    assert.doesNotMatch(log, /crash-frame/);
  },
  { skip: !isSanitizedBuild && 'another suite runs it, with another build' },
);
