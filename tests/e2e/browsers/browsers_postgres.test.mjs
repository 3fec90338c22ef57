// Runs the examples of docs/postgres.md and docs/values.md, from a table to a page in Chromium.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { GuideProject, languages } from '../../harness/guide_project.mjs';
import { Postgres, schema } from '../../harness/postgres.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

after(() => browsers.chromium.quit());

for (const [language, prepare] of Object.entries(languages)) {
  scenario(
    `with a ${language} backend, the page stays equal to its tenant's rows`,
    async (stage) => {
      const guide = await GuideProject.create(stage, 'docs/postgres.md');
      const database = await (await Postgres.begin(stage)).database(schema + guide.code('CREATE TRIGGER'));
      const rows = () => database.query("SELECT * FROM orders WHERE tenant = 'acme' ORDER BY id");
      guide.save('postgres-url', database.url);
      const command = await prepare(guide, 'server');
      guide.install('pg', 'tests/node_modules/pg');
      await guide.run('openssl rand');
      await guide.startNode('sse-cluster start node.json');
      await guide.startSite(`DATABASE_URL=${database.url} ${command}`);
      const page = await guide.open();
      await page.shows('Order 1: new');
      await database.query(guide.code("(3, 'other', 'new')"));
      await page.shows(guide.expected);
      const changes = [
        "INSERT INTO orders VALUES (4, 'acme', 'new')",
        "UPDATE orders SET state = 'paid'",
        'DELETE FROM orders WHERE id = 1',
        "UPDATE orders SET tenant = CASE id WHEN 2 THEN 'other' ELSE 'acme' END",
        'UPDATE orders SET id = 9 WHERE id = 4',
      ];
      for (const change of changes) {
        await database.query(change);
        await page.shows((await rows()).map(({ id, state }) => `Order ${id}: ${state}`).join('\n'));
      }
      assert.equal((await rows()).length, 2);
    },
    { seconds: 180 },
  );
}

scenario(
  'the live table of docs/values.md shows all rows, and then their changes',
  async (stage) => {
    const guide = await GuideProject.create(stage, 'docs/values.md');
    const steps = ['CREATE TABLE', 'CREATE TRIGGER', 'LOCK TABLE'].map((words) => guide.code(words));
    const database = await (await Postgres.begin(stage)).database(schema);
    guide.save('postgres-url', database.url);
    await guide.startNode();
    for (const step of steps) await database.query(step);
    await guide.startSite();
    const page = await guide.open();
    await until('1,000 products', async () => (await page.text()).split('\n').length === 1000, 15_000);
    await database.query(guide.code('price = 80'));
    await page.shows(guide.expected);
  },
  { seconds: 60 },
);
