// The official suite of Durable Streams on one node and on a cluster. timing/durable.test.mjs has the other transports.
import { officialSuite, pluginsOnEachPush } from '../../harness/durable.mjs';

officialSuite({ plugin: pluginsOnEachPush });
