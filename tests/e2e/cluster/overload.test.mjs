// A small cluster that has more users than memory. timing/overload_*.test.mjs have the larger cases.
import { overloadScenario } from '../../harness/overload/scenario.mjs';
import { transports } from '../../harness/transports.mjs';

// An idle node has almost 30 MiB of resident memory, most of which is code.
overloadScenario(transports.relay, { limitMiB: 64, holdSeconds: 2 });
