/** Every error of this library. `detail` is the node's own text, where a node has answered. */
export class ClusterError extends Error {
  name = 'ClusterError';

  /**
   * @param {string} detail
   * @param {number} status 0 if there was no answer.
   */
  constructor(detail, status = 0) {
    super(detail);
    this.detail = detail;
    this.status = status;
  }
}

/** No node took the request in time. It may still have been carried out: repeat it with the same `key`. */
export class Unavailable extends ClusterError {
  name = 'Unavailable';
}

/** The same request would be refused again. */
export class Refused extends ClusterError {
  name = 'Refused';
}

/** The credentials are bad (401), or lack the right (403). */
export class Denied extends Refused {
  name = 'Denied';
}

/** Somebody has stopped the run, or a new one has replaced it. */
export class Stopped extends ClusterError {
  name = 'Stopped';
}

/** The run has ended as `lost`. */
export class Lost extends ClusterError {
  name = 'Lost';
}

/** Some events of a batch have failed. `results` has an id or an error for each event. */
export class BatchFailed extends ClusterError {
  name = 'BatchFailed';

  /**
   * @param {(string | ClusterError)[]} results
   * @param {ClusterError} first
   */
  constructor(results, first) {
    super(first.detail, first.status);
    this.results = results;
  }
}
