// A Mercure hub behind the proxies of docs/proxies.md: tokens name its public URL, which the node does not see itself.
import assert from 'node:assert/strict';
import { documented } from '../../harness/documented.mjs';
import { missing } from '../../harness/fronts.mjs';
import { accessToken, hub, hubConfig, post } from '../../harness/mercure.mjs';
import { scenario } from '../../harness/stage.mjs';

const host = 'events.example.org';
const aud = `https://${host}${hub}`;

/** By what the node knows of its public URL: the answer to a publish. */
const rows = {
  'the proxy, which it trusts': [{ http: { trusted_proxies: ['127.0.0.1'] } }, 200],
  'mercure.audience': [{ mercure: { audience: [aud] } }, 200],
  nothing: [{}, 401],
};

for (const name of ['nginx', 'haproxy']) {
  scenario(
    `behind ${name}, a hub accepts tokens for its https URL, known from the proxy or mercure.audience`,
    async (stage) => {
      for (const [by, [config, status]] of Object.entries(rows)) {
        const front = await documented(stage, name, [await stage.node(hubConfig(config))]);
        const token = accessToken(front, { publish: ['a'], aud });
        const answer = await post(front, token, [['topic', 'a']], { host });
        assert.equal(answer.status, status, `${by}: ${answer.body}`);
      }
    },
    { skip: missing },
  );
}
