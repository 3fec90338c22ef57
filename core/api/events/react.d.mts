import type { Channel, ChannelEvent, Ending, Options } from './index.mjs';

export interface HookOptions extends Options {
  /** A function for each name of an event, such as `message` and `gap`. */
  on?: Record<string, (event: ChannelEvent) => void>;
}

export interface Status {
  /** 0: connecting, as on a server; 1: open; 2: closed. */
  readyState: 0 | 1 | 2;
  /** What went wrong last, until the stream is open again. */
  error: string | null;
  ended: Ending | null;
}

/** Subscribes while the component is mounted; with `null` to nothing. */
export function useSubscription(channels: Channel | readonly Channel[] | null, options: HookOptions): Status;
