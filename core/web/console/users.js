// @ts-check
/* global $, age, ago, clock, count, fetched, kCloseReasons, kGapReasons, make, plural */
/* global rowOf, say, show, showTroubles */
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
 * @property {ClosedStream[]} [closed] Absent if the node runs an older version.
 * @property {UserRefusal[]} refused
 *
 * @typedef {object} StreamRecord
 * @property {string} client
 * @property {string} identity
 * @property {string[]} channels
 * @property {number} channels_total
 * @property {number} age_s
 * @property {string} [first_id]
 * @property {string} [last_id]
 * @property {SentGap[]} [gaps]
 * @property {number} [gaps_total]
 *
 * @typedef {StreamRecord & { backlog?: number, blocked: boolean, expires_in_s?: number }} UserStream
 * @typedef {StreamRecord & { reason: string, seconds_ago: number }} ClosedStream
 *
 * @typedef {object} SentGap
 * @property {string} channel
 * @property {string} reason
 * @property {string} last_event_id
 * @property {string | null} oldest_id
 * @property {number} seconds_ago
 */

const kMostBacklog = 1000;
const kNoAnswer = {
  silent: 'did not respond. It is unreachable or slow, or its version does not support user lookups',
  searching: 'did not finish its search in time',
  busy: 'is busy with other lookups. Try again',
};
const kNoReach =
  'The other nodes could not be queried. The storage server is unreachable or very slow, or the login lacks a ' +
  'permission (with NATS, on the subject STREAM-lookup).';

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

/** @type {(text: string, detail?: string | false) => HTMLElement} */
const cell = (text, detail) => make('td', null, text, make('small', null, detail || ''));

/** @param {number} secondsAgo */
const clockAt = (secondsAgo) => clock(new Date(Date.now() - secondsAgo * 1000));

/** @param {StreamRecord} stream */
function channelsCell(stream) {
  const more = stream.channels_total - stream.channels.length;
  return cell(stream.channels.join(', '), more > 0 && `and ${count(more)} more`);
}

/** @param {StreamRecord} stream */
function idsCell({ first_id: first, last_id: last, gaps_total: gaps = 0 }) {
  const range = [first && `after ${first}`, last && `up to ${last}`].filter(Boolean).join(', ');
  return cell(range || '–', gaps > 0 && plural(gaps, 'gap'));
}

/**
 * @param {string} node
 * @param {UserStream} stream
 */
function streamRow(node, stream) {
  const { backlog, expires_in_s: left } = stream;
  const behind = backlog === undefined ? '–' : `${count(backlog)}${backlog >= kMostBacklog ? ' or more' : ''}`;
  return rowOf(
    $('user-streams'),
    channelsCell(stream),
    cell(node),
    cell(stream.client, stream.identity),
    cell(age(stream.age_s)),
    idsCell(stream),
    cell(behind, stream.blocked && 'the client is not reading'),
    cell(left === undefined ? 'never' : `in ${age(left)}`),
  );
}

/** @param {ClosedStream & { node: string }} stream */
function closedRow(stream) {
  return rowOf(
    $('user-closed'),
    channelsCell(stream),
    cell(stream.node),
    cell(clockAt(stream.seconds_ago + stream.age_s), `for ${age(stream.age_s)}`),
    cell(clockAt(stream.seconds_ago), ago(stream.seconds_ago)),
    idsCell(stream),
    cell(stream.reason, kCloseReasons[stream.reason]),
  );
}

/** @param {AnsweredNode[]} nodes */
function showUserGaps(nodes) {
  const rows = nodes.flatMap(({ node, streams, closed = [] }) => {
    const gaps = [...streams, ...closed].flatMap((stream) => stream.gaps ?? []);
    return gaps.map((gap, i) => ({
      key: `${node} ${i}`,
      text: [gap.reason, kGapReasons[gap.reason]].filter(Boolean).join(': '),
      details: [
        gap.channel,
        gap.last_event_id && `missed events after ${gap.last_event_id}`,
        gap.oldest_id && `oldest available ${gap.oldest_id}`,
        `on ${node}`,
      ],
      seconds_ago: gap.seconds_ago,
    }));
  });
  rows.sort((a, b) => a.seconds_ago - b.seconds_ago);
  showTroubles('user-gaps', rows);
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
  const closed = answered.flatMap((row) => row.closed?.map((stream) => ({ ...stream, node: row.node })) ?? []);
  closed.sort((a, b) => a.seconds_ago - b.seconds_ago);
  $('user-closed').replaceChildren(...closed.map(closedRow));
  show($('user-closed-section'), closed.length > 0);
  showUserGaps(answered);
  showUserRefusals(answered);
  const missing = nodes.filter((row) => row.state !== 'answered').map((row) => `${row.node} ${kNoAnswer[row.state]}.`);
  for (const row of answered) {
    if (!row.closed) missing.push(`${row.node} runs an older version, which records neither closed streams nor gaps.`);
  }
  if (reach === 'none') missing.push(kNoReach);
  $('user-missing').replaceChildren(...missing.map((text) => make('li', null, text)));
  const total = answered.reduce((sum, row) => sum + row.streams_total, 0);
  show($('user-hint'), answered.length > 0 && total + closed.length === 0);
  const parts = [
    plural(total, 'stream'),
    total > rows.length && `${count(rows.length)} shown`,
    closed.length > 0 && `${count(closed.length)} recently closed`,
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
