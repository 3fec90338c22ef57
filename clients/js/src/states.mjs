// All states, and what moves them: `state: { input: next state }`. A state ignores the inputs that it does not list.
// feed.mjs, group.mjs and value_feed.mjs say what is done on entering each one.

export const STATES = /** @type {const} */ ({
  // The events of one subscription. The usual way is waiting, sharing; or waiting, catchingUp, sharing.
  feed: {
    stopped: { start: 'waiting', startAlone: 'alone' },
    // Has asked the leader to read its channels.
    waiting: {
      inStep: 'sharing',
      offered: 'catchingUp',
      timeout: 'catchingUp',
      failed: 'resting',
      stop: 'stopped',
    },
    // Reads from its position up to now, by a request of its own. The shared stream goes into a backlog meanwhile.
    catchingUp: {
      inStep: 'sharing',
      caughtUp: 'lagging',
      failed: 'resting',
      frozen: 'waiting',
      stop: 'stopped',
    },
    // Has caught up, but not as far as the shared stream: the two may read from different nodes.
    lagging: { timeout: 'waiting', failed: 'resting', stop: 'stopped' },
    // Gets its events from the shared stream.
    sharing: {
      unverified: 'verifying',
      outOfStep: 'waiting',
      runEnded: 'alone',
      failed: 'resting',
      resumed: 'waiting',
      stop: 'stopped',
    },
    // Asks the node whether its own credentials allow its channels. The shared stream goes into a backlog meanwhile.
    verifying: {
      accepted: 'sharing',
      rejected: 'alone',
      outOfStep: 'waiting',
      failed: 'resting',
      frozen: 'waiting',
      stop: 'stopped',
    },
    // In these two its channels are off the shared stream, so that a feed which cannot connect holds up no other.
    resting: { timeout: 'alone', online: 'alone', resumed: 'alone', stop: 'stopped' },
    alone: { caughtUp: 'waiting', replayed: 'waiting', failed: 'resting', frozen: 'resting', stop: 'stopped' },
  },

  // The part that one tab has in a shared stream.
  tab: {
    // None of its feeds wants the shared stream.
    idle: { wanted: 'following', frozen: 'frozen' },
    // Listens to the leader, and stands in line for the turn.
    following: { granted: 'leading', silence: 'takingOver', unwanted: 'idle', frozen: 'frozen' },
    // Takes the turn away from a leader that does not answer.
    takingOver: { granted: 'leading', ousted: 'following', unwanted: 'idle', frozen: 'frozen' },
    // Reads the stream for all tabs.
    leading: { ousted: 'following', unwanted: 'idle', frozen: 'frozen' },
    // The browser has frozen the page, or keeps it for its "back" button.
    frozen: { resumed: 'idle' },
  },

  // The values of one `values()` call.
  values: {
    // Receives its values from its group's connection.
    reading: { unverified: 'verifying', suspected: 'checking', failed: 'resting', stop: 'stopped' },
    // Checks its own credentials, because the connection has different ones. It buffers the values meanwhile.
    verifying: { accepted: 'reading', suspected: 'checking', failed: 'resting', stop: 'stopped' },
    // In these two its channels are off the connection, so that a feed which the node rejects holds up no other.
    checking: { accepted: 'reading', failed: 'resting', stop: 'stopped' },
    resting: { timeout: 'checking', online: 'checking', stop: 'stopped' },
    stopped: {},
  },
});

/**
 * Follows one part of the table.
 * @template {Record<string, Record<string, string>>} Table
 */
export class Machine {
  #table;
  #enter;

  /**
   * @param {Table} table
   * @param {keyof Table} state The first one.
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
