/// <reference lib="esnext.disposable" />

/** A running node. It stops when you call `stop`, when its `await using` block ends, or when this process exits. */
export interface TestNode extends AsyncDisposable {
  /** The node's base URL, such as `http://127.0.0.1:41234`. */
  readonly url: string;
  /** The node's output so far. */
  readonly log: string;
  /** Stops the node and closes its streams. You can call it repeatedly, or pass it on as in `t.after(node.stop)`. */
  readonly stop: () => Promise<void>;
}

/**
 * Starts `sse-cluster dev` on a free port, and resolves when the node is ready.
 * @param options The node's configuration, as `{ history: { max_events: 2 } }` or `{ 'history.max_events': 2 }`.
 * @param settings `timeout` is how long to wait for the node, in milliseconds. The default is 30,000.
 * @throws An error with the node's log if the node exits or is not ready in time.
 */
export function startNode(options?: object, settings?: { timeout?: number }): Promise<TestNode>;

/**
 * Returns the path of the sse-cluster executable: the environment variable `SSE_BINARY` if it is set, and otherwise the
 * executable in this package. Throws if the package has no build for this system.
 */
export function findProgram(): string;
