'use client';
import { useEffect, useRef, useState } from 'react';
import { subscribe } from './index.mjs';

const kConnecting = { readyState: 0, error: null, ended: null };

/** Subscribes while the component is mounted. Other functions than at the last render make no new subscription. */
export function useSubscription(channels, options) {
  const latest = useRef(options);
  useEffect(() => void (latest.current = options));
  const [status, setStatus] = useState(kConnecting);
  const { on = {}, load, token, ...plain } = options;
  const byFunction = typeof token === 'function';
  const key = JSON.stringify([channels, plain, Object.keys(on), Boolean(load), byFunction || token]);

  useEffect(() => {
    if (!channels) return undefined;
    const subscription = subscribe(channels, {
      resume: false, // a component's state does not outlive its page
      ...plain,
      load: load && (() => latest.current.load?.()),
      token: byFunction ? () => latest.current.token() : token,
    });
    let mounted = true;
    const show = (more) => mounted && setStatus({ ...kConnecting, readyState: subscription.readyState, ...more });
    subscription.onopen = () => show();
    subscription.onerror = ({ message }) => show({ error: message });
    subscription.finished.then((ended) => show({ ended })).catch(() => {});
    for (const name of Object.keys(on))
      subscription.addEventListener(name, (event) => latest.current.on?.[name]?.(event));
    return () => {
      mounted = false;
      subscription.close();
      setStatus(kConnecting);
    };
  }, [key]);
  return status;
}
