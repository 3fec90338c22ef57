/** A channel by its name, or all channels that fit a pattern such as `news/*`. */
export type Channel = string | { match: string };

/** `unknown`: the node only says that it is over. */
export type Ending = 'done' | 'lost' | 'stopped' | 'unknown';

export interface Options {
  /** The address of the node. */
  node: string | URL;
  /** Fetches the state. Events wait for it, and it is called again after a gap. Events begin after `lastEventId`. */
  load?: () => Loaded | Promise<Loaded>;
  /** `false`: a page that is reloaded starts as a new tab does. */
  resume?: boolean;
  /** A function is called for each connection, and before the token expires. */
  token?: string | (() => string | Promise<string>);
  /** Tabs of different users share no stream. */
  user?: string;
  /** A client id, for events to one client. Only with one channel. */
  client?: string;
  /** Adds the events `clients`, `client-joined` and `client-left`. */
  presence?: boolean;
  /** Sends cookies to a node of another origin. */
  withCredentials?: boolean;
}

export type Loaded = { lastEventId?: string | null } | object | void;

export interface ChannelEvent extends MessageEvent<string> {
  /** None for an event to all channels. */
  readonly channel?: string;
  /** Only of the end of a channel. */
  readonly reason?: Ending;
}

export interface ProblemEvent extends Event {
  readonly message: string;
}

export interface Subscription {
  /** 0: connecting, 1: open, 2: closed. */
  readonly readyState: 0 | 1 | 2;
  readonly lastEventId: string;
  /** Settles when all channels have ended, or after `close`. It is rejected if the node refuses for good. */
  readonly finished: Promise<Ending | 'closed'>;
  onopen?: ((event: Event) => void) | null;
  onerror?: ((event: ProblemEvent) => void) | null;
  onmessage?: ((event: ChannelEvent) => void) | null;
  ongap?: ((event: ChannelEvent) => void) | null;
  onend?: ((event: ChannelEvent) => void) | null;
  addEventListener(type: 'error', listener: (event: ProblemEvent) => void, options?: AddEventListenerOptions): void;
  addEventListener(type: string, listener: (event: ChannelEvent) => void, options?: AddEventListenerOptions): void;
  removeEventListener(type: string, listener: (event: never) => void): void;
  close(): void;
}

/** All subscriptions of a page, and of the site's other tabs, share one stream. */
export function subscribe(channels: Channel | readonly Channel[], options: Options): Subscription;
