// Short scenes of the lab with the default transport; chaos.test.mjs has more, by chance.
import { cut, freeze, kill, lose, node, otherNodes } from '../../harness/faults.mjs';
import { scenes } from '../../harness/lab.mjs';

scenes({
  'nodes are killed, paused and partitioned': {
    engine: 'relay',
    faults: [kill(node(0), 500), freeze(node(1), 2000), cut(node(2), 2000), lose(node(0), 2000, otherNodes)],
  },
});
