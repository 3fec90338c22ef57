// A cluster on Redis that has more users than memory.
import { largeOverloadScenarios } from '../../harness/overload/scenario.mjs';
import { transports } from '../../harness/transports.mjs';

largeOverloadScenarios(transports.redis);
