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
 * The current values while the component is mounted; with `null` none. `reconnect` tries again, as after a login.
 * @param {ValuesQuery | null} query
 * @param {ValuesHookOptions} [options]
 * @returns {ValuesStatus & { reconnect: () => void }}
 */
export function useValues(query: ValuesQuery | null, { initial, ...options }?: ValuesHookOptions): ValuesStatus & {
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
    /**
     * The node's code for `error`, if it has sent one.
     */
    errorCode: string | null;
    ended: Ending | null;
}
/**
 * `initial` is shown on a server, and until the values are first current.
 */
export interface ValuesHookOptions extends Partial<ValuesOptions> {
    initial?: ReadonlyMap<string, string>;
}
export interface ValuesStatus {
    /**
     * A new Map after each change.
     */
    values: ReadonlyMap<string, string>;
    current: boolean;
    /**
     * What went wrong last, until the values are current again.
     */
    error: string | null;
    /**
     * The node's code for `error`, if it has sent one.
     */
    errorCode: string | null;
}
import type { Channel } from './index.mjs';
import type { ValuesQuery } from './index.mjs';
import type { Options } from './index.mjs';
import type { ChannelEvent } from './index.mjs';
import type { Ending } from './index.mjs';
import type { ValuesOptions } from './index.mjs';
