// Requests to a Mercure hub, good and bad, with the answers of Mercure 1.1, and ours where they differ.
import { accessToken, form, hub, legacyToken, signed, withToken } from './mercure.mjs';

/** A page of this origin may use the hub. */
export const listed = 'https://listed.example';

const detail = 'https://mercure.rocks/authorization-detail';

/**
 * Rows of {what, method, path, headers, body, theirs, ours}. An answer is its status and, where there is one, the error
 * of its challenge. `at` is the hub, as {host, port}.
 */
export function requests(at) {
  const every = { publish: ['*'], subscribe: ['*'], iss: 'https://example.com' };
  const good = withToken(accessToken(at, every));
  const onlyA = withToken(accessToken(at, { ...every, publish: ['a'] }));
  const bad = (claims, type) => withToken(accessToken(at, { ...every, ...claims }, type));
  const cookie = { cookie: `__Secure-mercure_access_token=${accessToken(at, every)}` };
  const legacy = withToken(legacyToken(['*'], ['*']));
  const post = (what, body, headers, theirs, ours = theirs) => ({
    what,
    method: 'POST',
    path: hub,
    headers: { ...form, ...headers },
    body,
    theirs,
    ours,
  });
  const get = (what, query, headers, theirs, ours = theirs) => ({
    what,
    method: 'GET',
    path: `${hub}?${query}`,
    headers,
    theirs,
    ours,
  });
  const other = (what, method, path, headers, theirs, ours = theirs) => ({ what, method, path, headers, theirs, ours });
  return [
    post('one topic', 'topic=a&data=x', good, '200'),
    post('an id with quotes, and a line break', 'topic=a&id=id-%5B%22a%22%5D&data=x%0D%0Ay', good, '200'),
    post('an id beyond ASCII', 'topic=a&id=%C3%A9t%C3%A9', good, '200'),
    post('a cookie from a listed page', 'topic=a&data=x', { ...cookie, origin: listed }, '200'),
    get('a stream', 'match=a', good, '200'),
    get('an unknown id', 'match=a&last_event_id=urn:none', good, '200'),
    get('everything that is kept', 'match=a&last_event_id=earliest', good, '200'),
    get('every topic', 'match=*', good, '200'),
    { ...post('a query with a body', 'match=a', good, '200'), method: 'QUERY' },
    other('the discovery document', 'GET', '/.well-known/oauth-protected-resource/.well-known/mercure', {}, '200'),
    other('a preflight', 'OPTIONS', hub, { origin: listed, 'access-control-request-method': 'POST' }, '204'),
    other('HEAD', 'HEAD', `${hub}?match=a`, good, '200'),
    other('another method', 'PUT', hub, good, '405'),
    other('the list of subscriptions', 'GET', `${hub}/subscriptions`, good, '200'),
    other('the same without a token', 'GET', `${hub}/subscriptions`, {}, '401'),
    post('no token', 'topic=a', {}, '401'),
    post('a bad signature', 'topic=a', withToken(signed({}, 'at+jwt', 'x'.repeat(40))), '401 invalid_token'),
    post('an expired token', 'topic=a', bad({ exp: 1 }), '401 invalid_token'),
    post('a token without an end', 'topic=a', bad({ exp: undefined }), '401 invalid_token'),
    post('a token for others', 'topic=a', bad({ aud: 'https://other.example/' }), '401 invalid_token'),
    post('a token of another type', 'topic=a', bad({}, 'JWT'), '401 invalid_token'),
    post(
      'a bad detail among good ones',
      'topic=a',
      bad({ authorization_details: [{ type: detail, actions: ['publish'], topics: ['a'] }] }),
      '401 invalid_token',
    ),
    get('a bad token for what is public', 'match=a', withToken(signed({}, 'JWT', 'x'.repeat(40))), '401 invalid_token'),
    get('a token that grants nothing', 'match=a', bad({ authorization_details: undefined }), '200'),
    post('a publish with the same', 'topic=a', bad({ authorization_details: undefined }), '403 insufficient_scope'),
    post('a token of Mercure 0', 'topic=a', legacy, '401 invalid_token', '200'),
    get('a subscription of Mercure 0', 'topic=a', legacy, '401 invalid_token', '200'),
    post('a right for another topic', 'topic=b', onlyA, '403 insufficient_scope'),
    post('a right for one of two topics', 'topic=a&topic=b', onlyA, '403 insufficient_scope'),
    post('no topic', 'data=x', good, '400'),
    post('the topic *', 'topic=*', good, '400'),
    post('a topic of the hub', 'topic=https%3A%2F%2Fother%2F.well-known%2F%256Dercure%2Fx', good, '400'),
    post('a control character', 'topic=a%07', good, '400'),
    post('an invisible character', 'topic=a%E2%80%8B', good, '400'),
    post('an id with #', 'topic=a&id=%23x', good, '400'),
    post('an event of the hub', 'topic=a&type=mercure', good, '400'),
    post('a time with a unit', 'topic=a&retry=1s', good, '400'),
    get('an unknown matcher', 'match_foo=a', good, '400'),
    get('a bad pattern', 'match_urlpattern=(', good, '400'),
    get('no matcher', '', good, '400'),
    get('a client that takes no stream', 'match=a', { ...good, accept: 'application/json' }, '406'),
    post('a cookie without an origin', 'topic=a', cookie, '400 invalid_request', '403 invalid_request'),
    post(
      'a cookie from a foreign page',
      'topic=a',
      { ...cookie, origin: 'https://a.example' },
      '400 invalid_request',
      '403',
    ),
    post('another scheme', 'topic=a', { authorization: 'Basic eDp5' }, '400 invalid_request'),
    post('a topic of 300 bytes', `topic=${'x'.repeat(300)}`, good, '200', '413'),
    post('101 topics', Array.from({ length: 101 }, (_, i) => `topic=${i}`).join('&'), good, '200', '413'),
    post('two megabytes', `topic=a&data=${'x'.repeat(2 << 20)}`, good, '413'),
  ];
}
