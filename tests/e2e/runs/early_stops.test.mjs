// A stop that was accepted with 202 before its run began is retried until the run has ended.
import assert from 'node:assert/strict';
import { startWithCutOff } from '../../harness/cut_off.mjs';
import { Put, isIn, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

for (const transport of selectTransports({ hasServer: true }, { allFormats: true })) {
  scenario(
    `${transport.name}: an early stop is retried if storage fails as the run begins`,
    async (stage) => {
      const {
        nodes: [b, a],
        proxy,
      } = await startWithCutOff(stage, transport);
      assert.equal((await stop(a, 'c', 'stopped&run=r')).status, 202);

      // PostgreSQL sends the run's start only in response to a request.
      if (transport.plugin === 'postgres') proxy.dropRequestsFrom('sse_log_append');
      else proxy.delayRequests();
      const writer = new Put(stage, b, '/publish/c?run=r&writer_timeout=1h');
      await until('the End is on its way', async () => (await a.metric('sse_log_waiting')) > 0);
      proxy.cut();
      await until('the End has failed', () => a.metric('sse_log_failed_total'), 30_000);
      proxy.restore();

      assert.equal((await writer.answer(20_000)).ended, 'stopped');
      await isIn(a, 'c', 'stopped');
    },
    { seconds: 60, skip: transport.skip },
  );
}
