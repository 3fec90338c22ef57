/** The base class of the errors that report a failed request. */
export class ClusterError extends Error {
  name = 'ClusterError';

  /**
   * @param {string} detail The node's error message, or what went wrong if no node responded.
   * @param {number} status The HTTP status, or 0 if there was no response.
   * @param {string} [code] The node's error code, such as `too-large`. Proxies and 0.2.0 nodes send none.
   */
  constructor(detail, status = 0, code) {
    super(detail);
    /** The node's error message, or a description of the network failure. */
    this.detail = detail;
    /** The HTTP status, or 0 if no response arrived. */
    this.status = status;
    /** The node's stable error code, such as `too-large`. Proxies and 0.2.0 nodes send none. */
    this.code = code;
  }
}

/** No node accepted the request in time. It may still have taken effect, so use the same `key` if you retry it. */
export class Unavailable extends ClusterError {
  name = 'Unavailable';
}

/** The node rejected the request, and would reject a retry too. */
export class Refused extends ClusterError {
  name = 'Refused';
}

/** The credentials are invalid (401), or lack a permission (403). */
export class Denied extends Refused {
  name = 'Denied';
}

/** The run was stopped, or replaced by a new run. */
export class Stopped extends ClusterError {
  name = 'Stopped';
  /** How many bytes of the run a node had confirmed as stored when `write` threw this error. */
  bytes = 0;
}

/** The run has ended as `lost`, for example because its writer was disconnected for too long. */
export class Lost extends ClusterError {
  name = 'Lost';
  /**
   * In `resumableFetch`, the class of the error that the backend's source has thrown, such as `RateLimitError`. `status`
   * is then the HTTP status of that error, or 0 if it has none.
   * @type {string | undefined}
   */
  errorType;
}

/** Some events of a batch failed. `detail`, `status` and `code` are those of the first failure. */
export class BatchFailed extends ClusterError {
  name = 'BatchFailed';

  /**
   * @param {(string | ClusterError)[]} results
   * @param {ClusterError} first
   */
  constructor(results, first) {
    super(first.detail, first.status, first.code);
    const failed = results.filter((result) => typeof result !== 'string').length;
    this.message = `${first.detail} (${failed} of ${results.length} events failed; see the property results)`;
    /** The ID or the error of each event. */
    this.results = results;
    // Otherwise logging this error would print a stack trace for each event.
    Object.defineProperty(this, 'results', { enumerable: false });
  }
}
