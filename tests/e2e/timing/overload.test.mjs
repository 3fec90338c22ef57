// A cluster that has more users than memory, alone and with each kind of load that also needs memory.
import { loads, overloadScenario } from '../../harness/overload/scenario.mjs';
import { transports } from '../../harness/transports.mjs';

for (const transport of [transports.relay, transports.redis]) {
  const setup = { limitMiB: 96, holdSeconds: 10 };
  overloadScenario(transport, { ...setup, compare: true });
  for (const load of loads) overloadScenario(transport, { ...setup, load });
}
