import { Connection } from './connection.mjs';
import { Refusal } from './refusal.mjs';
import { Machine, STATES } from './states.mjs';
import { Timer } from './timer.mjs';
import { ValueHub } from './value_hub.mjs';
/** @import { Report } from './connection.mjs' */
/** @import { Endpoint } from './endpoint.mjs' */
/** @import { ChannelSelection } from './selection.mjs' */

/**
 * @typedef {object} ValueListener
 * @property {(changes: Map<string, string | null>, isSnapshot: boolean) => void} onChanges Null means removed. A
 *   snapshot replaces all values.
 * @property {() => void} onCurrent The listener has everything that the node has.
 * @property {() => void} onStale The listener may no longer be up to date.
 * @property {(refusal: Refusal, isFinal: boolean) => void} onError
 */

/**
 * The values of one `values()` call, which it receives from its group's connection: see `STATES.values`.
 *
 * It passes values on only while the node accepts this call's own credentials, and a snapshot only once it is complete.
 * Until then it buffers them, at most one for each channel.
 */
export class ValueFeed {
  /** The node has accepted this feed's own request since the group's connection last opened. */
  hasPassedCheck = false;
  #machine = new Machine(STATES.values, 'reading', (state) => this.#enter(state));
  #listener;
  #hub;
  #group;
  /** @type {Connection | null} */
  #check = null;
  #timer;
  #failures = 0;
  /** The group's connection was opened with this feed's credentials. */
  #isOwner = false;
  #acceptedUntil = 0;
  #buffer = emptyBuffer();

  /**
   * @param {Endpoint} endpoint
   * @param {ChannelSelection} selection
   * @param {ValueListener} listener
   */
  constructor(endpoint, selection, listener) {
    this.endpoint = endpoint;
    this.selection = selection;
    this.#listener = listener;
    this.#timer = new Timer(endpoint.platform);
    this.#hub = ValueHub.of(endpoint);
    this.#group = this.#hub.add(this, 1);
  }

  get wantsToRead() {
    return this.#machine.is('reading', 'verifying');
  }

  get isAccepted() {
    return this.#isOwner || this.endpoint.platform.now() < this.#acceptedUntil;
  }

  close() {
    this.#machine.send('stop');
  }

  // Reports from the group's connection.

  /** @param {boolean} isOwner */
  onOpen(isOwner) {
    this.#isOwner = isOwner;
    this.hasPassedCheck = false;
  }

  onSnapshot() {
    this.#buffer = { ...emptyBuffer(), isSnapshot: true };
  }

  /**
   * @param {string} channel
   * @param {string | null} data
   */
  onValue(channel, data) {
    this.#buffer.changes.set(channel, data);
    this.#flush();
  }

  onCurrent() {
    this.#buffer.isComplete = true;
    this.#buffer.isCurrent = true;
    this.#flush();
  }

  onStale() {
    this.#buffer.isCurrent = false;
    this.#listener.onStale();
  }

  /** @param {Refusal} refusal The group will retry. */
  onTrouble(refusal) {
    this.#buffer.isCurrent = false;
    this.#listener.onError(refusal, false);
  }

  // Commands from the group.

  verifyIfDue() {
    if (!this.isAccepted) this.#machine.send('unverified');
  }

  suspect() {
    this.#machine.send('suspected');
  }

  retryNow() {
    this.#machine.send('online');
  }

  moveToNextGroup() {
    this.#group.remove(this);
    this.#forgetConnection();
    this.#group = this.#hub.add(this, this.#group.number + 1);
  }

  /**
   * Reports a failure that concerns only this feed.
   * @param {Refusal} refusal
   * @param {boolean} isFinal
   */
  fail(refusal, isFinal) {
    this.#machine.send(isFinal ? 'stop' : 'failed');
    const pause = isFinal ? Infinity : this.endpoint.backoffAfter(refusal.status, this.#failures);
    this.#failures += 1;
    this.#timer.set(pause, () => this.#machine.send('timeout'));
    this.#listener.onError(refusal, isFinal);
  }

  /** @param {keyof typeof STATES.values} state */
  #enter(state) {
    this.#check?.close();
    this.#timer.clear();
    if (!this.wantsToRead) this.#forgetConnection();
    if (state === 'stopped') this.#group.remove(this);
    if (state === 'checking' || state === 'resting') this.#group.suspend(this);
    if (state === 'checking' || state === 'verifying') this.#checkCredentials();
    if (state !== 'reading') return;
    this.#group.onAccepted();
    this.#flush();
  }

  #forgetConnection() {
    this.#isOwner = false;
    this.#buffer = emptyBuffer();
  }

  #checkCredentials() {
    const query = { keys: this.selection.keys, id: '', purpose: /** @type {const} */ ('verifyValues') };
    const check = new Connection(this.endpoint, query, (report) => this.#onCheckResult(check, report));
    this.#check = check;
  }

  /**
   * @param {Connection} check
   * @param {Report} report
   */
  #onCheckResult(check, report) {
    if (report.type === 'failed') return this.fail(Refusal.from(report), report.final);
    this.#acceptedUntil = check.acceptedUntil;
    this.#failures = 0;
    this.hasPassedCheck = true;
    this.#machine.send('accepted');
  }

  #flush() {
    const { changes, isSnapshot, isComplete, isCurrent } = this.#buffer;
    const isReady = isComplete || (!isSnapshot && changes.size > 0);
    if (!isReady || !this.#machine.is('reading')) return;
    if (!this.isAccepted) return this.verifyIfDue();
    this.#buffer = emptyBuffer();
    this.#listener.onChanges(changes, isSnapshot);
    if (isCurrent) this.#listener.onCurrent();
  }
}

/** `isComplete`: a `current` event has followed the changes. `isCurrent`: and nothing has failed since. */
function emptyBuffer() {
  /** @type {Map<string, string | null>} */
  const changes = new Map();
  return { changes, isSnapshot: false, isComplete: false, isCurrent: false };
}
