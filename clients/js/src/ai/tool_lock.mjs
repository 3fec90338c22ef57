import { sleep } from '../server/abort.mjs';

/** How long other tabs leave the lock to the tab that requested the response. */
const kHeadStartMs = 300;
/** A slower tab may still be reading an earlier response, so the locks of this many stay held. */
const kHeldRuns = 8;

/** Elects one tab of the browser to run the client-side tools of each response, with a Web Lock named after the run. */
export class ToolLocks {
  /** @type {Map<string, { isOwner: Promise<boolean>, release: () => void }>} */
  #claims = new Map();

  /**
   * @param {string} run
   * @param {boolean} isRequester Whether this tab has requested the run.
   */
  claim(run, isRequester) {
    const claim = this.#claims.get(run) ?? requestLock(`sse-cluster tools ${run}`, isRequester ? 0 : kHeadStartMs);
    this.#claims.set(run, claim);
    this.release(kHeldRuns);
    return claim.isOwner;
  }

  /** Releases all locks but the newest `kept`. */
  release(kept = 0) {
    for (const [run, { release }] of this.#claims) {
      if (this.#claims.size <= kept) return;
      this.#claims.delete(run);
      release();
    }
  }
}

/**
 * @param {string} name
 * @param {number} delayMs
 */
function requestLock(name, delayMs) {
  const locks = globalThis.navigator?.locks;
  let release = () => {};
  const released = new Promise((resolve) => (release = () => resolve(undefined)));
  /** @type {Promise<boolean>} */
  const isOwner = new Promise((resolve) => {
    // Plain HTTP has no Web Locks, and a sandboxed frame rejects them. Running a tool twice is better than never.
    if (!locks) return resolve(true);
    const hold = (/** @type {Lock | null} */ lock) => {
      resolve(lock !== null);
      return lock && released;
    };
    const ready = delayMs > 0 ? sleep(delayMs) : Promise.resolve();
    ready.then(() => locks.request(name, { ifAvailable: true }, hold)).catch(() => resolve(true));
  });
  return { isOwner, release };
}
