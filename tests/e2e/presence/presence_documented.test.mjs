// Runs the webhook backends of docs/presence.md.
import assert from 'node:assert/strict';
import { GuideProject, languages } from '../../harness/guide_project.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

for (const [language, prepare] of Object.entries(languages)) {
  scenario(
    `the ${language} webhook backend prints a join, and rejects a wrong signature`,
    async (stage) => {
      const guide = await GuideProject.create(stage, 'docs/presence.md');
      await guide.run('openssl rand');
      const backend = await guide.startSite(await prepare(guide, 'hook'), guide.secondSite);
      await guide.startNode('sse-cluster start hook.json');
      await stage.subscribe(guide.node, '/channel/room%2F1/client/ann?presence=true');
      await until('the join is printed', () => backend.stdout.includes('member_added room/1 ann\n'), 60_000);
      assert.ok(backend.stdout.includes(guide.code('channel_occupied room/1')), backend.stdout);

      for (const signature of ['', 'é', '0'.repeat(64)]) {
        const request = { method: 'POST', headers: { 'x-pusher-signature': signature }, body: '{"events":[]}' };
        assert.equal((await fetch(`${guide.secondSite}/hook`, request)).status, 401);
      }
    },
    { seconds: 180 },
  );
}
