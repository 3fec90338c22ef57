/** The media type of a backend's reply that refers to a run. Its body is `{"channel": "…"}`. */
export const kRunType = 'application/vnd.sse-cluster.run+json';
export const kStreamType = 'text/event-stream';

/**
 * Returns the content type without its parameters.
 * @param {Response} response
 */
export function mediaTypeOf(response) {
  return response.headers.get('content-type')?.split(';')[0].trim().toLowerCase();
}
