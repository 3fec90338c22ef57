// The platform layer: the only file that uses browser and network APIs. The simulation replaces it with a mock.
import { meetWithoutLocks } from './election.mjs';
/** @import { Route } from './endpoint.mjs' */
/** @import { Group } from './group.mjs' */
/** @import { NumberedPost, Wish } from './leader.mjs' */
/** @import { ValueHub } from './value_hub.mjs' */

/**
 * @typedef {typeof browser} Platform
 * @typedef {'frozen' | 'resumed' | 'online' | 'visibility'} PageChange
 * @typedef {{ status: number, statusText?: string, headers: Pick<Headers, 'get'> }} Head
 * @typedef {object} Receiver Callbacks for a response. None is called after the request is aborted.
 * @property {(head: Head) => void} [onHead]
 * @property {(text: string, head: Head) => void} [onText]
 * @property {(head?: Head, error?: Error) => void} [onEnd] Also called if the connection broke. If `head` is missing,
 *   there was no response, and `error` says why.
 */

export const browser = {
  pageName: uniqueName(),
  /** @type {Map<string, Group>} */
  groups: new Map(),
  /** @type {Map<string, Route>} */
  routes: new Map(),
  /** @type {Map<string, ValueHub>} */
  valueHubs: new Map(),
  storage: { get: getStored, set: setStored },
  now: () => Date.now(),
  isHidden: () => globalThis.document?.visibilityState === 'hidden',
  uniqueName,
  baseUrl,
  after,
  request,
  openChannel,
  meetTabs,
  watchPage,
};

function uniqueName() {
  return Math.random().toString(36).slice(2);
}

/** Returns the base of relative node URLs. In a bundle, the module's own URL may not be an HTTP URL. */
function baseUrl() {
  return /^https?:/.test(import.meta.url) ? import.meta.url : globalThis.location?.href;
}

/**
 * @param {number} ms
 * @param {() => void} call
 * @returns {() => void} Cancels the call.
 */
function after(ms, call) {
  const timer = setTimeout(call, ms);
  return () => clearTimeout(timer);
}

/** @param {string} key */
function getStored(key) {
  try {
    return sessionStorage.getItem(key) ?? '';
  } catch {
    return '';
  }
}

/**
 * @param {string} key
 * @param {string} value An empty string removes the key.
 */
function setStored(key, value) {
  try {
    if (value) sessionStorage.setItem(key, value);
    else sessionStorage.removeItem(key);
  } catch {
    // A sandboxed frame has no storage, so after a reload it starts like a new tab.
  }
}

/**
 * @param {URL} url
 * @param {RequestInit} init
 * @param {Receiver} receiver
 * @returns {() => void} Aborts the request.
 */
function request(url, init, receiver) {
  const controller = new AbortController();
  const { signal } = controller;
  fetch(url, { ...init, signal }).then(
    (response) => readResponse(response, signal, receiver),
    (error) => signal.aborted || receiver.onEnd?.(undefined, error),
  );
  return () => controller.abort();
}

/**
 * @param {Response} response
 * @param {AbortSignal} signal
 * @param {Receiver} receiver
 */
async function readResponse(response, signal, { onHead, onText, onEnd }) {
  const reader = response.body?.getReader();
  const decoder = new TextDecoder();
  if (!signal.aborted) onHead?.(response);
  for (;;) {
    const chunk = await reader?.read().catch(() => undefined);
    if (signal.aborted) return;
    if (!chunk?.value) return onEnd?.(response);
    onText?.(decoder.decode(chunk.value, { stream: true }), response);
  }
}

/** Browsers offer Web Locks only in secure contexts: HTTPS, and plain HTTP on localhost. */
function isInsecurePage() {
  return globalThis.isSecureContext === false;
}

/**
 * Opens a broadcast channel to the other tabs of the site. If the browser provides none, messages are discarded.
 * @param {string} name
 * @param {(message: any) => void} onMessage
 * @returns {{ post: (message: object) => void, close: () => void }}
 */
function openChannel(name, onMessage) {
  /** @type {BroadcastChannel | null} */
  let channel = null;
  try {
    if (globalThis.navigator?.locks || isInsecurePage()) channel = new BroadcastChannel(name);
  } catch {
    // Firefox throws if the site may not use storage.
  }
  channel?.addEventListener('message', ({ data }) => onMessage(data));
  return {
    post: (message) => channel?.postMessage(message),
    close: () => {
      channel?.close();
      channel = null;
    },
  };
}

/**
 * @typedef {object} Tabs Messaging and leader election among the tabs that share a stream.
 * @property {(message: Wish | NumberedPost) => void} post
 * @property {() => void} close
 * @property {(steal: boolean, onOutcome: (outcome: 'granted' | 'ousted') => void) => () => void} requestTurn
 */

/**
 * Connects to the other tabs. The leader is the tab that holds a Web Lock, or that wins an election on plain HTTP. A
 * sandboxed frame cannot use locks, so it does not share a stream and is always its own leader.
 * @param {string} name
 * @param {(message: Wish | NumberedPost) => void} onMessage
 * @returns {Tabs}
 */
function meetTabs(name, onMessage) {
  if (isInsecurePage()) return meetWithoutLocks(browser, name, onMessage);
  const { post, close } = openChannel(name, onMessage);
  let hasLocks = Boolean(globalThis.navigator?.locks);

  /**
   * @param {boolean} steal
   * @param {(outcome: 'granted' | 'ousted') => void} onOutcome
   * @returns {() => void} Releases the lock, or stops waiting for it.
   */
  function requestTurn(steal, onOutcome) {
    const controller = new AbortController();
    const { signal } = controller;
    const released = new Promise((resolve) => signal.addEventListener('abort', resolve));
    const hold = () => {
      if (!signal.aborted) onOutcome('granted');
      return released;
    };
    /** @param {Error} [error] */
    const onRejected = (error) => {
      if (signal.aborted) return;
      if (error?.name === 'AbortError') return onOutcome('ousted');
      hasLocks = false;
      close();
      hold();
    };
    if (hasLocks) navigator.locks.request(name, steal ? { steal } : { signal }, hold).catch(onRejected);
    else queueMicrotask(hold);
    return () => controller.abort();
  }

  return { post, close, requestTurn };
}

/**
 * @param {(change: PageChange) => void} onChange
 * @returns {() => void} Stops watching.
 */
function watchPage(onChange) {
  const controller = new AbortController();
  /** @type {[EventTarget | undefined, string, PageChange][]} */
  const changes = [
    [globalThis, 'pagehide', 'frozen'],
    [globalThis, 'pageshow', 'resumed'],
    [globalThis.document, 'freeze', 'frozen'],
    [globalThis.document, 'resume', 'resumed'],
    [globalThis, 'online', 'online'],
    [globalThis.document, 'visibilitychange', 'visibility'],
  ];
  for (const [target, type, change] of changes) {
    target?.addEventListener?.(type, () => onChange(change), { signal: controller.signal });
  }
  return () => controller.abort();
}
