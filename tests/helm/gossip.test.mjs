// Whom the gossip of a release meets: its own pods, nodes outside of it that it is told of, and nobody else.
import assert from 'node:assert/strict';
import test from 'node:test';
import { refused, taken } from './cases.mjs';
import { configOf, only, render } from './chart.mjs';

const own = 'my-sse-cluster-headless:42000';
const gossip = (more, rest) => ({ config: { gossip: more, ...rest } });
const outside = { hosts: ['203.0.113.7:42000'], label: '' };
const let_in = { extraIngress: [{ ports: [{ port: 42000, protocol: 'UDP' }] }] };

test('releases have labels of their own, so that none takes the address of another one for its node', () => {
  const label = (values, ...more) => configOf(render(values, ...more)).gossip.label;
  assert.equal(label({}), 'ns/my-sse-cluster');
  assert.equal(label({}, '--namespace', 'other'), 'other/my-sse-cluster');
  assert.equal(label(gossip({ label: 'events' })), 'events');
  assert.ok(!label(gossip({ label: '' })), 'none');
  assert.equal(label({ config: { relay: { original_nodes: ['10.0.0.1'] } } }), undefined, 'they know of none');
  assert.equal(label(gossip({ label: 'a' }, { relay: { original_nodes: '*' } })), 'a');
  assert.equal(configOf(render({ config: { discovery: 'dns' } })).gossip, undefined);
});

test('hosts of gossip are met beside the pods', () => {
  const hosts = (given) =>
    configOf(render({ ...gossip({ ...outside, hosts: given }), networkPolicy: let_in })).gossip.hosts;
  assert.deepEqual(hosts(['203.0.113.7:42000']), [own, '203.0.113.7:42000']);
  assert.deepEqual(hosts('a.example.org, b.example.org'), [own, 'a.example.org', 'b.example.org']);
  assert.deepEqual(configOf(render(gossip({ hosts: [own] }))).gossip.hosts, [own]);
});

test('rules of the user let in who is outside', () => {
  const { ingress } = only(render({ networkPolicy: let_in }), 'NetworkPolicy').spec;
  assert.deepEqual(ingress.at(-1), let_in.extraIngress[0]);
});

test('ports of gossip are told by their number, which no merge of containers can lose', () => {
  const objects = render({ networkPolicy: { egress: { enabled: true } } });
  const isGossip = (port) => (port.targetPort ?? port.port) === 42000;
  const { ingress, egress } = only(objects, 'NetworkPolicy').spec;
  const services = only(objects, 'Service', 'my-sse-cluster-headless').spec.ports;
  for (const ports of [ingress[0].ports, egress[0].ports, services])
    assert.deepEqual(ports.filter(isGossip).map((one) => one.protocol), ['TCP', 'UDP'], JSON.stringify(ports));
});

refused({
  'nodes outside whose label is not told': [
    { ...gossip({ hosts: ['203.0.113.7'] }), networkPolicy: let_in },
    /config\.gossip\.hosts: .*203\.0\.113\.7.*ns\/my-sse-cluster.*config\.gossip\.label/,
  ],
  'nodes outside that are not let in': [
    gossip(outside),
    /networkPolicy\.extraIngress: .*config\.gossip\.hosts/,
  ],
  'nodes outside that are not let out to': [
    { ...gossip(outside), networkPolicy: { ...let_in, egress: { enabled: true } } },
    /networkPolicy\.egress\.extra: .*config\.gossip\.hosts/,
  ],
});

taken({
  'nodes outside, let in and out to': {
    ...gossip(outside),
    networkPolicy: { ...let_in, egress: { enabled: true, extra: [{ to: [{ ipBlock: { cidr: '203.0.113.0/24' } }] }] } },
  },
  'nodes outside without a network policy': { ...gossip(outside), networkPolicy: { enabled: false } },
  'pods by their long names': gossip({ hosts: ['my-sse-cluster-headless.ns.svc.cluster.local:42000'] }),
});
