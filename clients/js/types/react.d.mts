// Made by clients/js/declare.mjs.
/**
 * Subscribes while the component is mounted; with `null` to nothing. `reconnect` tries again, as after a login.
 * @param {Channel | readonly Channel[] | null} channels
 * @param {HookOptions} options
 * @returns {Status & { reconnect: () => void }}
 */
export function useSubscription(channels: Channel | readonly Channel[] | null, options: HookOptions): Status & {
    reconnect: () => void;
};
/**
 * `on` has a function for each name of an event, such as `message` and `gap`.
 */
export interface HookOptions extends Options {
    on?: Record<string, (event: ChannelEvent) => void>;
}
export interface Status {
    /**
     * 0: connecting, as on a server; 1: open; 2: closed.
     */
    readyState: 0 | 1 | 2;
    /**
     * What went wrong last, until the stream is open again.
     */
    error: string | null;
    ended: Ending | null;
}
import type { Channel } from './index.mjs';
import type { Options } from './index.mjs';
import type { ChannelEvent } from './index.mjs';
import type { Ending } from './index.mjs';
