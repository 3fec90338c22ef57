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
    const claim = this.#claims.get(run) ?? claimAfter(run, isRequester ? 0 : kHeadStartMs);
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
 * Takes a Web Lock unless another tab has it, and holds it until `signal` is aborted.
 * @param {string} name
 * @param {AbortSignal} signal
 * @returns {Promise<boolean>} False if another tab has the lock.
 */
export function tryLock(name, signal) {
  const locks = globalThis.navigator?.locks;
  const released = new Promise((resolve) => signal.addEventListener('abort', resolve));
  return new Promise((resolve) => {
    // Plain HTTP has no Web Locks, and a sandboxed frame rejects them. Acting in every tab is better than in none.
    if (!locks) return resolve(true);
    const hold = (/** @type {Lock | null} */ lock) => {
      resolve(lock !== null);
      return lock && !signal.aborted && released;
    };
    locks.request(`sse-cluster ${name}`, { ifAvailable: true }, hold).catch(() => resolve(true));
  });
}

/**
 * @param {string} run
 * @param {number} delayMs
 */
function claimAfter(run, delayMs) {
  const released = new AbortController();
  const lock = () => tryLock(`tools ${run}`, released.signal);
  return { isOwner: delayMs > 0 ? sleep(delayMs).then(lock) : lock(), release: () => released.abort() };
}
