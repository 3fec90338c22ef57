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

/**
 * Encodes an event. It has no `id:` line, from which TanStack AI would conclude that the backend can resume, and call it
 * again after an error.
 * @param {{ event: string, data: string }} event
 */
export function blockOf({ event, data }) {
  return `${event === 'message' ? '' : `event: ${event}\n`}data: ${data.replace(/\r\n?|\n/g, '\ndata: ')}\n\n`;
}
