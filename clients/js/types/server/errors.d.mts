// Made by clients/js/declare.mjs.
/** The base class of the errors that report a failed request. */
export class ClusterError extends Error {
    /**
     * @param {string} detail The node's error message, or what went wrong if no node responded.
     * @param {number} status The HTTP status, or 0 if there was no response.
     * @param {string} [code] The node's error code, such as `too-large`. Proxies and 0.2.0 nodes send none.
     */
    constructor(detail: string, status?: number, code?: string);
    /** The node's error message, or a description of the network failure. */
    detail: string;
    /** The HTTP status, or 0 if no response arrived. */
    status: number;
    /** The node's stable error code, such as `too-large`. Proxies and 0.2.0 nodes send none. */
    code: string | undefined;
}
/** No node accepted the request in time. It may still have taken effect, so use the same `key` if you retry it. */
export class Unavailable extends ClusterError {
}
/** The node rejected the request, and would reject a retry too. */
export class Refused extends ClusterError {
}
/** The credentials are invalid (401), or lack a permission (403). */
export class Denied extends Refused {
}
/** The run was stopped, or replaced by a new run. */
export class Stopped extends ClusterError {
    /** How many bytes of the run a node had confirmed as stored when `write` threw this error. */
    bytes: number;
}
/** The run has ended as `lost`, for example because its writer was disconnected for too long. */
export class Lost extends ClusterError {
    /**
     * In `resumableFetch`, the class of the error that the backend's source has thrown, such as `RateLimitError`. `status`
     * is then the HTTP status of that error, or 0 if it has none.
     * @type {string | undefined}
     */
    errorType: string | undefined;
}
/** Some events of a batch failed. `detail`, `status` and `code` are those of the first failure. */
export class BatchFailed extends ClusterError {
    /**
     * @param {(string | ClusterError)[]} results
     * @param {ClusterError} first
     */
    constructor(results: (string | ClusterError)[], first: ClusterError);
    /** The ID or the error of each event. */
    results: (string | ClusterError)[];
}
