'use client';
import { useCallback, useEffect, useMemo, useRef, useState } from 'react';
import { browser } from './browser.mjs';
import { withNode } from './options.mjs';
import { PageSubscription } from './subscription.mjs';
/** @import { Channel, ChannelEvent, Ending, Options, Subscription } from './index.mjs' */
/** @import { Position } from './position.mjs' */

/**
 * `on` has a function for each name of an event, such as `message` and `gap`.
 * @typedef {Options & { on?: Record<string, (event: ChannelEvent) => void> }} HookOptions
 */

/**
 * @typedef {object} Status
 * @property {0 | 1 | 2} readyState 0: connecting, as on a server; 1: open; 2: closed.
 * @property {string | null} error What went wrong last, until the stream is open again.
 * @property {Ending | null} ended
 */

/** @type {Status} */
const FIRST_STATUS = { readyState: 0, error: null, ended: null };

/**
 * Subscribes while the component is mounted; with `null` to nothing. `reconnect` tries again, as after a login.
 * @param {Channel | readonly Channel[] | null} channels
 * @param {HookOptions} options
 * @returns {Status & { reconnect: () => void }}
 */
export function useSubscription(channels, options) {
  const latest = useRef(options);
  useEffect(() => {
    latest.current = options;
  });
  const [status, setStatus] = useState(FIRST_STATUS);
  const [attempt, setAttempt] = useState(0);
  const reconnect = useCallback(() => setAttempt((before) => before + 1), []);

  // The component keeps its state when the effect runs again. So while the subject stays, so does the position.
  const { on = {}, load, token, ...plain } = options;
  const subject = JSON.stringify([channels, plain, Boolean(load)]);
  const progress = useRef(/** @type {{ subject?: string, position?: Position, ended?: Ending }} */ ({}));

  useEffect(() => {
    // `load` replaces the component's state, and may fetch another one by another token.
    if (progress.current.subject !== subject || load) progress.current = { subject };
    const kept = progress.current;
    setStatus(kept.ended ? { readyState: 2, error: null, ended: kept.ended } : FIRST_STATUS);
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
 * Each render brings new functions. These call the newest ones, so that no new subscription is needed.
 * @param {{ current: HookOptions }} latest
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
  subscription.onerror = ({ message }) => show({ error: message });
  // A refusal has come to `onerror` already.
  subscription.finished.then((ended) => ended === 'closed' || show({ ended })).catch(() => {});
  for (const name of Object.keys(latest.current.on ?? {})) {
    subscription.addEventListener(name, (event) => latest.current.on?.[name]?.(event));
  }
}
