import { TabQueue } from './tab_queue.mjs';
import { Timer } from './timer.mjs';
/** @import { Platform, Tabs } from './browser.mjs' */

const OBJECTION_MS = 100; // how long a tab waits for an earlier leader to announce itself

/**
 * @param {Platform} platform
 * @param {string} name
 * @param {(message: any) => void} onMessage
 * @returns {Tabs}
 */
export function meetWithoutLocks(platform, name, onMessage) {
  const channel = platform.openChannel(name, onMessage);
  const election = new Election(platform, name);
  return {
    post: channel.post,
    requestTurn: (steal, onOutcome) => election.requestTurn(steal, onOutcome),
    close: () => {
      election.close();
      channel.close();
    },
  };
}

/**
 * Replaces a Web Lock where the browser has none: the first tab in a queue is the leader. Two tabs can both lead until
 * they hear from each other. Feeds tolerate that, just as they do when a lock is stolen.
 */
class Election {
  #platform;
  #queue;
  #timer;
  /** @type {{ steal: boolean, isGranted: boolean, onOutcome: (outcome: 'granted' | 'ousted') => void } | null} */
  #request = null;

  /**
   * @param {Platform} platform
   * @param {string} name
   */
  constructor(platform, name) {
    this.#platform = platform;
    this.#queue = new TabQueue(platform, `${name} election`, () => this.#review());
    this.#timer = new Timer(platform);
  }

  /**
   * A tab makes one request at a time.
   * @param {boolean} steal Goes to the front of the queue instead of its end.
   * @param {(outcome: 'granted' | 'ousted') => void} onOutcome
   * @returns {() => void} Gives up the leadership, or the place in the queue.
   */
  requestTurn(steal, onOutcome) {
    const now = this.#platform.now();
    this.#request = { steal, isGranted: false, onOutcome };
    this.#queue.enter(steal ? Math.max(now, this.#queue.highestRank + 1) : -now, 1);
    this.#review();
    return () => this.#withdraw();
  }

  close() {
    this.#withdraw();
    this.#queue.close();
  }

  #withdraw() {
    this.#request = null;
    this.#timer.clear();
    this.#queue.leave();
  }

  #review() {
    const request = this.#request;
    if (!request) return;
    if (this.#queue.placesAhead > 0) {
      this.#timer.clear();
      if (request.isGranted || request.steal) request.onOutcome('ousted');
    } else if (!request.isGranted && !this.#timer.isSet) {
      this.#timer.set(OBJECTION_MS, () => {
        request.isGranted = true;
        request.onOutcome('granted');
      });
    }
  }
}
