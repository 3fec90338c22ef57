// Servers of NATS restart in the middle of saves. Whichever of them a node loads from has all values.
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { pick, randomOf } from '../../harness/chaos.mjs';
import { NatsServer, tooOld } from '../../harness/nats.mjs';
import { scenario } from '../../harness/stage.mjs';
import { batch, have, latest, setMany, valuesOf } from '../../harness/values.mjs';
import { pause, until } from '../../harness/wait.mjs';

const removal = { event: 'sse-cluster-removed', data: '' };
const linesOf = (name, length, members) =>
  Array.from({ length }, (_, i) => ({ channel: `s/${name}-${i}`, ...members }));

/** Values that stay, beside names that come and go. Gives what has to remain. */
async function write(node, goesOn) {
  const expected = {};
  for (let round = 0; goesOn(); round += 1) {
    const lines = [
      ...linesOf(`kept${round}`, 100, { data: 1 }),
      ...linesOf(`job${round}`, 200, { data: 1 }),
      ...linesOf(`job${round - 8}`, 200, removal),
    ];
    const isTaken = ({ status, body }) => status === 200 && !body.includes('"error"');
    await until('the batch is taken', () => batch(node, lines).then(isTaken, () => false), 60_000);
    for (const { channel, event } of lines) {
      if (event) delete expected[channel];
      else expected[channel] = '1';
    }
    await pause(150);
  }
  return expected;
}

async function restartInSave(servers, random) {
  const ask = async () => JSON.parse(await servers[0].request('$JS.API.STREAM.INFO.sse-values'));
  const info = () => ask().catch(() => ({}));
  const before = await until('the stream', async () => (await info()).state, 30_000);
  const leaderInSave = ({ state, cluster }) => state?.last_seq > before.last_seq && cluster.leader;
  const leader = await until('a save', () => info().then(leaderInSave), 30_000);
  const follower = pick(
    random,
    servers.filter((_, i) => `s${i}` !== leader),
  );
  await follower.kill();
  await pause(1200);
  await follower.start();
}

scenario(
  'replicas of the saved copy stay equal',
  async (stage) => {
    const random = randomOf(Number(process.env.SSE_SEED ?? 1));
    const servers = await NatsServer.cluster(stage, 3);
    const config = { ...latest, transport: 'nats', nats: { servers: servers.map(({ address }) => address) } };
    const nodes = [await stage.node(config), await stage.node(config)];
    let left = 6;
    stage.defer(() => (left = 0));
    const written = write(nodes[0], () => left > 0);
    for (; left > 0; left -= 1) await pause(3000).then(() => restartInSave(servers, random));
    const expected = await written;
    for (const node of [...nodes, ...nodes]) {
      await node.restart();
      await have(node, expected);
    }
  },
  { seconds: 240, skip: tooOld },
);

scenario(
  'a node loads its values by consumers while one of three servers is down',
  async (stage) => {
    const servers = await NatsServer.cluster(stage, 3);
    const nats = { servers: servers.map(({ address }) => address) };
    const node = await stage.node({ ...latest, transport: 'nats', nats });
    await have(node, {});
    await setMany(node, 40_000);
    const expected = await valuesOf(node);
    await node.stop();
    await servers[2].kill();
    const questions = connect(servers[0].port, '127.0.0.1').on('error', () => {});
    stage.defer(() => questions.destroy());
    let heard = '';
    questions.on('data', (bytes) => (heard += bytes));
    questions.write('CONNECT {}\r\nSUB $JS.API.STREAM.MSG.GET.sse-values 1\r\n');
    // NATS may first have to elect new leaders, and then places some of the consumers on the dead server.
    node.spawn();
    await until('the node names its port', () => node.findPort());
    await have(node, expected, 60_000);
    const count = heard.split('next_by_subj').length - 1;
    assert.ok(count > 0 && count < 2000, `${count} rows were asked for one by one`);
  },
  { seconds: 120, skip: tooOld },
);
