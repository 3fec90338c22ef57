// Faults that depend on a runtime's HTTP stack. With HTTP/2, many requests share one connection, aborting a request
// leaves that connection in use, and Node.js 26 ends the body of an aborted request as if it were complete.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Proxy } from '../../../tests/harness/proxy.mjs';
import { readAll, runStateOf, shown } from '../../../tests/harness/runs.mjs';
import { scenario } from '../../../tests/harness/stage.mjs';
import { pause, until, within } from '../../../tests/harness/wait.mjs';
import { authoritiesFile, httpsNginx } from './networks.mjs';
/** @import { Runtime } from './runtimes.mjs' */

/** A node behind nginx with TLS, and backend.mjs, which reaches nginx through the TCP proxy `link`. */
class Deployment {
  /** @param {Runtime} runtime */
  static async start(stage, runtime, runCount) {
    const node = await stage.node({ stream: { heartbeat: '1s' }, history: { max_events: 10_000 } });
    const nginx = await httpsNginx.expose(stage, node);
    const link = await Proxy.to(nginx);
    stage.defer(() => link.close());
    const args = [join(import.meta.dirname, 'backend.mjs'), httpsNginx.urlOf(link.port), String(runCount)];
    const backend = runtime.run(args, authoritiesFile(stage, [nginx]));
    stage.defer(() => backend.signal('SIGKILL'));
    const deployment = Object.assign(new Deployment(), { stage, node, link, backend, runCount });
    await deployment.waitForProgress();
    return deployment;
  }

  /** Waits until each run has grown by several chunks. Fails if one has ended, because no source has ended yet. */
  async waitForProgress() {
    const channels = Array.from({ length: this.runCount }, (_, n) => `run/${n}`);
    const states = await Promise.all(channels.map((channel) => runStateOf(this.node, channel)));
    for (const [n, channel] of channels.entries()) {
      const hasGrown = async () => {
        assert.ok(!this.backend.ended, this.backend.output);
        const { state, bytes } = await runStateOf(this.node, channel);
        assert.ok(!['done', 'lost', 'stopped'].includes(state), `${channel} ended as ${state} before its source did`);
        return bytes > (states[n].bytes ?? 0) + 6;
      };
      await until(`${channel} grows`, hasGrown, 40_000);
    }
  }

  /** Ends the sources, checks that nothing was lost, and returns the backend's report. */
  async finish() {
    this.backend.child.stdin.end();
    const { code } = await within('the backend finishes its calls', this.backend.exited, 60_000);
    assert.equal(code, 0, this.backend.output);
    const report = JSON.parse(this.backend.stdout);
    for (const { channel, text, error } of report.runs) {
      assert.equal(error, undefined);
      assert.equal(shown(await readAll(this.stage, this.node, `/subscribe/${channel}`)).join(''), `${text}[done]`);
    }
    assert.deepEqual(report.received, [...Array(report.published).keys()]);
    return report;
  }
}

const connectionScenes = {
  async 'no partial run ends as done when the node stalls'(stage, runtime) {
    const deployment = await Deployment.start(stage, runtime, 10);
    const { program } = deployment.node;
    stage.defer(() => program.signal('SIGCONT'));
    await program.freeze();
    await pause(12_000); // Longer than a writer waits for a response, so it aborts its request.
    program.signal('SIGCONT');
    await deployment.waitForProgress();
    return deployment.finish();
  },

  async 'all calls continue when open connections go silent and new ones work'(stage, runtime) {
    const deployment = await Deployment.start(stage, runtime, 2);
    deployment.link.hold();
    await deployment.waitForProgress();
    return deployment.finish();
  },

  async '100 concurrent runs arrive complete'(stage, runtime) {
    const deployment = await Deployment.start(stage, runtime, 100);
    await pause(20_000); // Several times the 1,000 requests after which nginx closes a connection.
    await deployment.waitForProgress();
    return deployment.finish();
  },
};

/**
 * Defines a test for each scenario.
 * @param {Runtime} runtime
 * @param {object} [options]
 * @param {string} [options.protocol] What the runtime's own `fetch` must negotiate for the test to be meaningful.
 * @param {RegExp} [options.only] Selects scenarios by title.
 */
export function playConnectionScenes(runtime, { protocol, only = /./ } = {}) {
  for (const [title, scene] of Object.entries(connectionScenes).filter(([title]) => only.test(title))) {
    const body = async (stage) => {
      const report = await scene(stage, runtime);
      if (protocol) assert.equal(report.protocol, protocol);
    };
    scenario(`${runtime.name}, ${httpsNginx.name}: ${title}`, body, { seconds: 150, skip: runtime.skip });
  }
}
