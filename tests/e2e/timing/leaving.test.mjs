// A link on which nothing was heard for 15 s is given up, and made anew when the peer goes on.
import { comesBack, givenUp } from '../../harness/leaving.mjs';
import { scenario } from '../../harness/stage.mjs';

scenario(
  'a peer whose link was dropped reconnects, and receives its missing events from a stopping node',
  async (stage) => {
    const nodes = await givenUp(stage, { flush: '20s' });
    await nodes.a.logged(/relay-feed-ended/, 25000);
    await comesBack(nodes);
  },
  { seconds: 90 },
);
