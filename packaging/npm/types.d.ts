/// <reference lib="esnext.disposable" />

/** A running node. It ends by `stop`, with its `await using` block, or with this process. */
export interface TestNode extends AsyncDisposable {
  /** For example `http://127.0.0.1:41234`. */
  readonly url: string;
  /** All that the node has printed so far. */
  readonly log: string;
  /** Ends the node and its streams. It may be called again, and passed on: `t.after(node.stop)`. */
  readonly stop: () => Promise<void>;
}

/**
 * Starts `sse-cluster dev` on a free port. Rejects with the node's log if it is not ready after `timeout` ms (30,000).
 * `options` are those of a configuration file: `{ history: { max_events: 2 } }` or `{ 'history.max_events': 2 }`.
 */
export function startNode(options?: object, settings?: { timeout?: number }): Promise<TestNode>;

/** The path of sse-cluster: what the variable SSE_BINARY names, else the one in this package. Throws if none runs here. */
export function findProgram(): string;
