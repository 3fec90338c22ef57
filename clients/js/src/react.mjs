'use client';
import { useCallback, useEffect, useMemo, useRef, useState } from 'react';
import { browser } from './browser.mjs';
import { splitQuery, withNode } from './options.mjs';
import { PageSubscription } from './subscription.mjs';
import { PageValues } from './values.mjs';
/** @import { Channel, ChannelEvent, Ending, Options, Subscription, ValuesOptions, ValuesQuery } from './index.mjs' */
/** @import { Position } from './position.mjs' */

/**
 * `on` has a function for each name of an event, such as `message` and `gap`.
 * @typedef {Options & { on?: Record<string, (event: ChannelEvent) => void> }} HookOptions
 */

/**
 * @typedef {object} Status
 * @property {0 | 1 | 2} readyState 0: connecting, as on a server; 1: open; 2: closed.
 * @property {string | null} error What went wrong last, until the stream is open again.
 * @property {string | null} errorCode The node's code for `error`, if it has sent one.
 * @property {Ending | null} ended
 */

/** @type {Status} */
const FIRST_STATUS = { readyState: 0, error: null, errorCode: null, ended: null };

/**
 * Subscribes while the component is mounted; with `null` to nothing. `reconnect` tries again, as after a login.
 * @param {Channel | readonly Channel[] | null} channels
 * @param {HookOptions} options
 * @returns {Status & { reconnect: () => void }}
 */
export function useSubscription(channels, options) {
  const latest = useLatest(options);
  const [status, setStatus] = useState(FIRST_STATUS);
  const { attempt, reconnect } = useAttempts();

  // The component keeps its state when the effect runs again. So while the subject stays, so does the position.
  const { on = {}, load, token, ...plain } = options;
  const subject = JSON.stringify([channels, plain, Boolean(load)]);
  const progress = useRef(/** @type {{ subject?: string, position?: Position, ended?: Ending }} */ ({}));

  useEffect(() => {
    // `load` replaces the component's state, and may fetch another one by another token.
    if (progress.current.subject !== subject || load) progress.current = { subject };
    const kept = progress.current;
    setStatus(kept.ended ? { ...FIRST_STATUS, readyState: 2, ended: kept.ended } : FIRST_STATUS);
    if (!channels || kept.ended) return undefined;
    // A component's state does not outlive its page, so by default its position does not either.
    const all = withNode({ resume: false, ...plain, ...functionsOf(latest) });
    const subscription = new PageSubscription(browser, channels, all, kept.position);
    watch(/** @type {Subscription} */ (subscription), latest, (next) => {
      kept.ended = next.ended ?? undefined;
      if (progress.current === kept) setStatus(next);
    });
    return () => {
      kept.position = PageSubscription.positionOf(subscription);
      subscription.close();
    };
  }, [subject, JSON.stringify(Object.keys(on)), typeof token === 'function' || token, attempt]);

  return useMemo(() => ({ ...status, reconnect }), [status, reconnect]);
}

/**
 * `initial` is shown on a server, and until the values are first current.
 * @typedef {Partial<ValuesOptions> & { initial?: ReadonlyMap<string, string> }} ValuesHookOptions
 */

/**
 * @typedef {object} ValuesStatus
 * @property {ReadonlyMap<string, string>} values A new Map after each change.
 * @property {boolean} current
 * @property {string | null} error What went wrong last, until the values are current again.
 * @property {string | null} errorCode The node's code for `error`, if it has sent one.
 */

/** @type {ReadonlyMap<string, string>} */
const NO_VALUES = new Map();

/**
 * The current values while the component is mounted; with `null` none. `reconnect` tries again, as after a login.
 * @param {ValuesQuery | null} query
 * @param {ValuesHookOptions} [options]
 * @returns {ValuesStatus & { reconnect: () => void }}
 */
export function useValues(query, { initial = NO_VALUES, ...options } = {}) {
  const [channels, all] = query ? splitQuery(query, options) : [null, options];
  const latest = useLatest(all);
  const { attempt, reconnect } = useAttempts();
  const { token, ...plain } = all;
  const subject = JSON.stringify([channels, plain]);
  const [shown, setShown] = useState(/** @type {Partial<ValuesStatus> & { subject: string }} */ ({ subject }));

  useEffect(() => {
    // While the subject stays, so do its values, until the next ones are whole.
    setShown((before) => ({ subject, values: before.subject === subject ? before.values : undefined }));
    if (!channels) return undefined;
    const map = new PageValues(browser, channels, withNode({ ...plain, token: functionsOf(latest).token }, 'values'));
    watchValues(map, (news) => setShown((before) => ({ ...before, ...news })));
    return () => map.close();
  }, [subject, typeof token === 'function' || token, attempt]);

  const { values = initial, current = false, error = null, errorCode = null } = shown.subject === subject ? shown : {};
  const status = { values, current, error, errorCode, reconnect };
  return useMemo(() => status, Object.values(status));
}

/**
 * @param {PageValues} map
 * @param {(news: Partial<ValuesStatus>) => void} onNews
 */
function watchValues(map, onNews) {
  const status = () => ({ current: map.current, error: map.error, ...(map.error === null && { errorCode: null }) });
  const showAll = () => onNews({ ...status(), values: new Map(map) });
  map.onchange = showAll;
  map.onerror = ({ code = null }) => onNews({ errorCode: code });
  // A first snapshot without values is no change, but it replaces what was shown.
  map.onstatus = () => (map.current && map.size === 0 ? showAll() : onNews(status()));
}

/**
 * @template T
 * @param {T} options
 */
function useLatest(options) {
  const latest = useRef(options);
  useEffect(() => {
    latest.current = options;
  });
  return latest;
}

function useAttempts() {
  const [attempt, setAttempt] = useState(0);
  return { attempt, reconnect: useCallback(() => setAttempt((before) => before + 1), []) };
}

/**
 * Each render brings new functions. These call the newest ones, so that no new subscription is needed.
 * @param {{ current: Partial<Options> }} latest
 */
function functionsOf(latest) {
  const newestToken = () => {
    const { token = '' } = latest.current;
    return typeof token === 'function' ? token() : token;
  };
  const { load, token } = latest.current;
  return { load: load && (() => latest.current.load?.()), token: typeof token === 'function' ? newestToken : token };
}

/**
 * @param {Subscription} subscription
 * @param {{ current: HookOptions }} latest
 * @param {(status: Status) => void} onStatus
 */
function watch(subscription, latest, onStatus) {
  /** @param {Partial<Status>} news */
  const show = (news) => onStatus({ ...FIRST_STATUS, readyState: subscription.readyState, ...news });
  subscription.onopen = () => show({});
  subscription.onerror = ({ message, code = null }) => show({ error: message, errorCode: code });
  // A refusal has come to `onerror` already.
  subscription.finished.then((ended) => ended === 'closed' || show({ ended })).catch(() => {});
  for (const name of Object.keys(latest.current.on ?? {})) {
    subscription.addEventListener(name, (event) => latest.current.on?.[name]?.(event));
  }
}
