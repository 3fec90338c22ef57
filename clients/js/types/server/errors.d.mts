// Made by clients/js/declare.mjs.
/** Every error of this library. `detail` is the node's own text, where a node has answered. */
export class ClusterError extends Error {
    /**
     * @param {string} detail
     * @param {number} status 0 if there was no answer.
     */
    constructor(detail: string, status?: number);
    detail: string;
    status: number;
}
/** No node took the request in time. It may still have been carried out: repeat it with the same `key`. */
export class Unavailable extends ClusterError {
}
/** The same request would be refused again. */
export class Refused extends ClusterError {
}
/** The credentials are bad (401), or lack the right (403). */
export class Denied extends Refused {
}
/** Somebody has stopped the run, or a new one has replaced it. */
export class Stopped extends ClusterError {
}
/** The run has ended as `lost`. */
export class Lost extends ClusterError {
}
/** Some events of a batch have failed. `results` has an id or an error for each event. */
export class BatchFailed extends ClusterError {
    /**
     * @param {(string | ClusterError)[]} results
     * @param {ClusterError} first
     */
    constructor(results: (string | ClusterError)[], first: ClusterError);
    results: (string | ClusterError)[];
}
