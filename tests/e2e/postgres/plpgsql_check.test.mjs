// Static analysis of the SQL. PostgreSQL itself resolves the names and types in a statement only when it first runs.
import assert from 'node:assert/strict';
import { schema } from '../../harness/postgres.mjs';
import { logTest } from '../../harness/postgres_log.mjs';
import { logSchema, startLogServer } from '../../harness/postgres_storage.mjs';
import { run } from '../../harness/process.mjs';

const findings = `SELECT format('%s:%s: %s: %s', functionid, lineno, level, message)
  FROM pg_proc p LEFT JOIN pg_trigger ON tgfoid = p.oid,
    plpgsql_check_function_tb(p.oid, coalesce(tgrelid, 0), fatal_errors => false, extra_warnings => false)
  WHERE proname LIKE 'sse%' AND prolang = (SELECT oid FROM pg_language WHERE lanname = 'plpgsql')`;

/** The extension checks only functions, so this turns a DO block into one. */
const asFunction = (block, i) =>
  block.replace(/^DO /m, `CREATE FUNCTION sse_block_${i}() RETURNS void LANGUAGE plpgsql AS `);

logTest('plpgsql_check finds no error or warning in the functions and their installation', async (stage) => {
  const server = await startLogServer(stage);
  const blocks = [schema, await logSchema(), (await run(['sql', '--all'])).stdout];
  await server.sql(`CREATE EXTENSION plpgsql_check; ${schema} ${blocks.map(asFunction).join('')}`);
  assert.equal(await server.sql(findings), '');

  await server.sql('ALTER TABLE sse_log_deletions DROP erased');
  assert.match(await server.sql(findings), /sse_log_erase:\d+: error: .*"erased"/);
});
