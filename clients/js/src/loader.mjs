import { messageOf } from './connection.mjs';
import { isUnknownId } from './position.mjs';
import { Timer } from './timer.mjs';
/** @import { Platform } from './browser.mjs' */
/** @import { FeedEvent } from './feed.mjs' */
/** @import { Position } from './position.mjs' */

const FIRST_RELOAD_MS = 500;
const LONGEST_RELOAD_MS = 30_000;

/**
 * @typedef {{ event?: FeedEvent, isLast: boolean }} Delivery
 * @typedef {object} LoaderListener
 * @property {(delivery: Delivery) => void} deliver
 * @property {(id: string) => Position} startAt Restarts the feed after this ID, or at the present without one.
 * @property {(message: string) => void} onError
 */

/**
 * The option `load`. The feed takes its position first, and then the page loads its state, so nothing lies between the
 * two. Events are held back meanwhile. After a gap, all this is done again.
 */
export class Loader {
  #load;
  #listener;
  #timer;
  /** @type {'placing' | 'loading' | 'loaded' | 'pausing' | 'closed'} */
  #step = 'placing';
  /** @type {Delivery[]} */
  #held = [];
  #loadsSinceEvent = 0;
  #loadedId = '';
  /** @type {Position | null} The position that started at `#loadedId`. */
  #loadedPosition = null;
  /** How many of the held events came before the feed had its position. They are the earlier events of runs. */
  #replayed = 0;

  /**
   * @param {Platform} platform
   * @param {() => any} load
   * @param {LoaderListener} listener
   */
  constructor(platform, load, listener) {
    this.#load = load;
    this.#listener = listener;
    this.#timer = new Timer(platform);
  }

  /** @param {Delivery} delivery */
  receive(delivery) {
    const isGap = delivery.event?.type === 'gap';
    if (delivery.event && isUnknownId(delivery.event)) this.#onUnknownId(JSON.parse(delivery.event.data).last_event_id);
    // The state will have what was lost before it is loaded.
    if (this.#step === 'loading' || (this.#step === 'placing' && !isGap)) this.#held.push(delivery);
    if (this.#step !== 'loaded') return;
    if (isGap) this.#loadAgain();
    if (delivery.event?.identity) this.#loadsSinceEvent = 0;
    this.#listener.deliver(delivery);
  }

  /** The feed has its position. */
  onCurrent() {
    if (this.#step !== 'placing') return;
    this.#step = 'loading';
    this.#replayed = this.#held.length;
    new Promise((resolve) => resolve(this.#load())).then(
      (state) => this.#onLoaded(state?.lastEventId),
      (error) => this.#onFailure(error),
    );
  }

  close() {
    this.#step = 'closed';
    this.#timer.clear();
  }

  /** @param {string} id The event log may have lost the event with this ID. */
  #onUnknownId(id) {
    this.#loadedPosition = null;
    // The node now sends these again, and the page does not get the gap that would announce duplicates.
    if (this.#step === 'placing') this.#held = [];
    // The state may return to the loaded ID, which is not to blame for this gap.
    if (this.#step === 'loaded' && id !== this.#loadedId) this.#loadedId = '';
  }

  /** @param {string} [id] */
  #onLoaded(id) {
    if (this.#step === 'closed') return;
    this.#step = 'loaded';
    const held = this.#held.splice(0);
    if (id && id !== this.#loadedId) {
      this.#loadedId = id;
      this.#loadedPosition = this.#listener.startAt(id);
      return;
    }
    // The same ID again has just brought a gap. The state has not changed since, so of the held events it can have only
    // the beginning of a run.
    const start = id ? this.#loadedPosition : null;
    for (const [index, { event, isLast }] of held.entries()) {
      const isInState = index < this.#replayed && start?.startedAfter(event?.identity);
      if (!isInState) this.receive({ event, isLast });
      else if (isLast) this.receive({ isLast });
    }
  }

  /** @param {unknown} error */
  #onFailure(error) {
    if (this.#step === 'closed') return;
    this.#loadAgain();
    this.#listener.onError(`load: ${messageOf(error)}`);
  }

  #loadAgain() {
    const loads = this.#loadsSinceEvent;
    const pause = loads === 0 ? 0 : Math.min(LONGEST_RELOAD_MS, FIRST_RELOAD_MS * 2 ** (loads - 1));
    this.#loadsSinceEvent += 1;
    this.#step = 'pausing';
    this.#held = [];
    this.#timer.set(pause, () => {
      this.#step = 'placing';
      this.#listener.startAt('');
    });
  }
}
