// @ts-check
/* global $, age, count, fetched, make, plural, rowOf, say, show, showTroubles */
/* exported forgetAnswers, lookUp, tryToken */

/**
 * The responses of `/users/{user}` and `/auth/try`, as openapi.json defines them.
 * @typedef {{ nodes: (AnsweredNode | MissingNode)[], reach?: string }} UserLookup
 * @typedef {{ node: string, state: keyof typeof kNoAnswer }} MissingNode
 * @typedef {{ status: number, reason: string, method: string, path: string, seconds_ago: number }} UserRefusal
 * @typedef {{ status: number, reason: string, identity: string, expires_in_s?: number }} TokenTrial
 *
 * @typedef {object} AnsweredNode
 * @property {string} node
 * @property {'answered'} state
 * @property {UserStream[]} streams
 * @property {number} streams_total
 * @property {UserRefusal[]} refused
 *
 * @typedef {object} UserStream
 * @property {string} client
 * @property {string} identity
 * @property {string[]} channels
 * @property {number} channels_total
 * @property {number} age_s
 * @property {number} [backlog]
 * @property {boolean} blocked
 * @property {number} [expires_in_s]
 */

const kMostBacklog = 1000;
const kNoAnswer = {
  silent: 'did not respond. It is unreachable or slow, or its version does not support user lookups',
  searching: 'did not finish its search in time',
  busy: 'is busy with other lookups. Try again',
};
const kNoReach =
  'The other nodes could not be queried. The storage server is unreachable, or the login lacks a permission ' +
  '(with NATS, on the subject STREAM-lookup).';

/**
 * Sends a request and displays its response in `output` with `shown`, unless a newer request has been sent since.
 * @template T
 * @param {PageElement} output
 * @param {string} path
 * @param {RequestInit} options
 * @param {(answer: T) => void} shown
 */
async function answerIn(output, path, options, shown) {
  const asked = fetched(path, 'json', options);
  output.asked = asked;
  say(output, 'Loading…', 'none');
  try {
    const answer = await asked;
    if (output.asked === asked) shown(answer);
  } catch (error) {
    const { message } = /** @type {Error} */ (error);
    if (output.asked === asked) say(output, `The request failed: ${message}`, 'bad');
  }
}

/**
 * @param {string} node
 * @param {UserStream} stream
 */
function streamRow(node, stream) {
  const { backlog, expires_in_s: left } = stream;
  /** @type {(text: string, detail?: string | false) => HTMLElement} */
  const cell = (text, detail) => make('td', null, text, make('small', null, detail || ''));
  const more = stream.channels_total - stream.channels.length;
  const behind = backlog === undefined ? '–' : `${count(backlog)}${backlog >= kMostBacklog ? ' or more' : ''}`;
  return rowOf(
    $('user-streams'),
    cell(stream.channels.join(', '), more > 0 && `and ${count(more)} more`),
    cell(node),
    cell(stream.client, stream.identity),
    cell(age(stream.age_s)),
    cell(behind, stream.blocked && 'the client is not reading'),
    cell(left === undefined ? 'never' : `in ${age(left)}`),
  );
}

/** @param {AnsweredNode[]} nodes */
function showUserRefusals(nodes) {
  const rows = nodes.flatMap(({ node, refused }) =>
    refused.map((row, i) => ({
      ...row,
      key: `${node} ${i}`,
      text: row.status === 200 ? row.reason : `${row.status}: ${row.reason}`,
      details: [`${row.method} ${row.path}`, `on ${node}`],
    })),
  );
  rows.sort((a, b) => a.seconds_ago - b.seconds_ago);
  showTroubles('user-refused', rows);
}

/** @param {UserLookup} lookup */
function showUser({ nodes, reach }) {
  const answered = nodes.filter((row) => row.state === 'answered');
  const rows = answered.flatMap(({ node, streams }) => streams.map((stream) => streamRow(node, stream)));
  $('user-streams').replaceChildren(...rows);
  show($('user-table'), rows.length > 0);
  show($('user-next'), rows.length > 0);
  showUserRefusals(answered);
  const missing = nodes.filter((row) => row.state !== 'answered').map((row) => `${row.node} ${kNoAnswer[row.state]}.`);
  if (reach === 'none') missing.push(kNoReach);
  $('user-missing').replaceChildren(...missing.map((text) => make('li', null, text)));
  const total = answered.reduce((sum, row) => sum + row.streams_total, 0);
  show($('user-hint'), answered.length > 0 && total === 0);
  const parts = [
    plural(total, 'stream'),
    total > rows.length && `${count(rows.length)} shown`,
    `searched on ${answered.map(({ node }) => node).join(', ') || 'no node'}`,
    reach === 'listeners' && 'nodes that run older versions are not included',
  ];
  say($('user-answer'), parts.filter(Boolean).join(' · '), total > 0 ? 'good' : 'warn');
}

function lookUp() {
  showUser({ nodes: [] });
  return answerIn($('user-answer'), `users/${encodeURIComponent($('user').value)}`, {}, showUser);
}

/** Clears the results, and discards the responses that are still in flight. */
function forgetAnswers() {
  showUser({ nodes: [] });
  for (const output of [$('user-answer'), $('try-answer')]) {
    output.asked = null;
    say(output, '');
  }
}

/** @param {TokenTrial} trial */
function showTrial({ status, reason, identity, expires_in_s: left }) {
  const parts = [
    `${status === 200 ? 'Allowed' : `Rejected with status ${status}`}: ${reason}`,
    identity && `identity ${identity}`,
    left !== undefined && left >= 0 && `expires in ${age(left)}`,
  ];
  say($('try-answer'), parts.filter(Boolean).join(' · '), status === 200 ? 'good' : 'bad');
}

function tryToken() {
  const action = $('try-action').value;
  const channel = $('try-channel').value;
  const kind = action === 'subscribe' && channel.includes('*') ? 'match' : 'channel';
  const path = `auth/try?action=${action}&${kind}=${encodeURIComponent(channel)}`;
  return answerIn($('try-answer'), path, { headers: { 'Try-Token': $('try-token').value.trim() } }, showTrial);
}
