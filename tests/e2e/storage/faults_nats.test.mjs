// Short scenes of the lab with `transport: nats`; timing/faults.test.mjs has the long ones.
import { allServers, forget, freeze, kill, loses, node, part, restore, server } from '../../harness/faults.mjs';
import { scenes } from '../../harness/lab.mjs';

scenes({
  'NATS and nodes are killed, and a node is paused': {
    engine: 'nats',
    faults: [kill(server(0), 500), kill(node(0), 300), freeze(node(1), 2000)],
  },
  'clients connect to a node that is partitioned from NATS': {
    engine: 'nats',
    faults: [part(node(0), 4000, allServers)],
  },
  'NATS comes back empty': { engine: 'nats', ...loses, faults: [forget(server(0))] },
  'NATS comes back older': { engine: 'nats', ...loses, faults: [restore(server(0), 2000)] },
});
