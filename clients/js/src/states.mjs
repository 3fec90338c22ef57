// The state machines of the client, as `state: { input: next state }`. A state ignores the inputs that it does not
// list. The entry actions of the states are in feed.mjs, group.mjs and value_feed.mjs.

export const STATES = /** @type {const} */ ({
  // The feed of one subscription. It normally goes from waiting to sharing, either directly or via catchingUp.
  feed: {
    stopped: { start: 'waiting', startAlone: 'alone' },
    // Waits for the leader to add its channels to the shared stream.
    waiting: {
      inStep: 'sharing',
      offered: 'catchingUp',
      timeout: 'catchingUp',
      failed: 'resting',
      stop: 'stopped',
    },
    // Reads from its position to the present with its own request. Meanwhile it buffers the shared stream.
    catchingUp: {
      inStep: 'sharing',
      caughtUp: 'lagging',
      failed: 'resting',
      frozen: 'waiting',
      stop: 'stopped',
    },
    // Has caught up with its own node, but is still behind the shared stream, which may come from another node.
    lagging: { timeout: 'waiting', failed: 'resting', stop: 'stopped' },
    // Receives its events from the shared stream.
    sharing: {
      unverified: 'verifying',
      outOfStep: 'waiting',
      runEnded: 'alone',
      failed: 'resting',
      resumed: 'waiting',
      stop: 'stopped',
    },
    // Checks with the node that its own credentials allow its channels. Meanwhile it buffers the shared stream.
    verifying: {
      accepted: 'sharing',
      rejected: 'alone',
      outOfStep: 'waiting',
      failed: 'resting',
      frozen: 'waiting',
      stop: 'stopped',
    },
    // In the next two states its channels are removed from the shared stream, so that a feed that cannot connect does
    // not block other feeds.
    resting: { timeout: 'alone', online: 'alone', resumed: 'alone', stop: 'stopped' },
    alone: { caughtUp: 'waiting', replayed: 'waiting', failed: 'resting', frozen: 'resting', stop: 'stopped' },
  },

  // The role of one tab in a shared stream.
  tab: {
    // None of its feeds needs the shared stream.
    idle: { wanted: 'following', frozen: 'frozen' },
    // Receives posts from the leader, and waits for the leader lock.
    following: { granted: 'leading', silence: 'takingOver', unwanted: 'idle', frozen: 'frozen' },
    // Steals the lock from a leader that does not respond.
    takingOver: { granted: 'leading', ousted: 'following', unwanted: 'idle', frozen: 'frozen' },
    // Reads the stream for all tabs.
    leading: { ousted: 'following', unwanted: 'idle', frozen: 'frozen' },
    // The browser has frozen the page, or keeps it in the back/forward cache.
    frozen: { resumed: 'idle' },
  },

  // The values of one `values()` call.
  values: {
    // Receives its values from its group's connection.
    reading: { unverified: 'verifying', suspected: 'checking', failed: 'resting', stop: 'stopped' },
    // Checks its own credentials, because the connection has different ones. It buffers the values meanwhile.
    verifying: { accepted: 'reading', suspected: 'checking', failed: 'resting', stop: 'stopped' },
    // In the next two states its channels are removed from the connection, so that a feed that the node rejects does
    // not block other feeds.
    checking: { accepted: 'reading', failed: 'resting', stop: 'stopped' },
    resting: { timeout: 'checking', online: 'checking', stop: 'stopped' },
    stopped: {},
  },
});

/**
 * Runs one of the state machines in `STATES`.
 * @template {Record<string, Record<string, string>>} Table
 */
export class Machine {
  #table;
  #enter;

  /**
   * @param {Table} table
   * @param {keyof Table} state The initial state.
   * @param {(state: keyof Table) => void} enter
   */
  constructor(table, state, enter) {
    this.#table = table;
    this.#enter = enter;
    this.state = state;
  }

  /** @param {{ [State in keyof Table]: keyof Table[State] }[keyof Table] & string} input */
  send(input) {
    const next = this.#table[this.state][input];
    if (!next) return;
    this.state = next;
    this.#enter(next);
  }

  /** @param {(keyof Table)[]} states */
  is(...states) {
    return states.includes(this.state);
  }
}
