const kShown = 200;
const kShownText = 4096;
const kMostText = 16_384;
const kShownClients = 20;
const kHidden = 'hidden';
const kUnknown = [{}];
const kPause = 1000;
const kGrowthKinds = { growing: 'good', done: 'none', stopped: 'warn', lost: 'bad' };

/** The live view: the last kShown events of one channel, or of all that fit a pattern. While the page is hidden it has
 *  no stream, as a browser has few connections to a host for all its tabs; what was missed comes when the page is seen
 *  again. */
const live = {
  stop: null,
  channel: undefined,
  exact: undefined, // a channel of the list, whose name may have a * in it
  pattern: false,
  from: '',
  waiting: [],
  total: 0,
  seen: [], // ids of the last kShown events
  past: [], // of the events that are still to come, those that came to the node before: their ids and times
  heard: 0, // when something has last come
  ended: '', // why the channel has ended
  view: 'events', // or 'text', 'values'
  paused: false, // the stream goes on, and the screen stands still
  frame: 0,

  start() {
    live.channel = $('live-channel').value;
    live.pause(false);
    return live.open($('live-as').value || 'events');
  },

  open(view) {
    live.stop?.abort();
    live.clear();
    live.view = view;
    live.from = { text: 'last_event_id=earliest', values: 'latest=true' }[view] ?? $('live-from').value;
    live.seen = [];
    live.ended = '';
    show($('log'), view === 'events');
    show($('run'), view === 'text');
    show($('values-table'), view === 'values');
    $('live-filter').disabled = view === 'text';
    live.pattern = live.channel.includes('*') && live.channel !== live.exact;
    say($('here'), live.remark());
    const query = [`${live.pattern ? 'match' : 'channel'}=${encodeURIComponent(live.channel)}`, live.from];
    if (view === 'events') query.push('names=true');
    live.path = `subscribe?${query.filter(Boolean).join('&')}`;
    live.parser = new EventParser({ most: view === 'text' ? kMostRunText : kMostText });
    return live.follow();
  },

  /** What the name alone tells. */
  remark() {
    if (live.pattern) return 'Showing all channels that match this pattern.';
    return live.channel.includes(',') ? 'This is a single channel. The comma is part of its name.' : '';
  },

  async follow() {
    const stop = (live.stop = new AbortController());
    const { signal } = stop;
    const tell = (text, kind) => live.stop === stop && say($('live-state'), text, kind);
    const ask = async (id) => {
      const headers = { Accept: 'text/event-stream', ...(id && { 'Last-Event-ID': id }) };
      const answer = await request(live.path, { headers, signal });
      const known = answer.ok ? await live.describe(id ? '' : live.from) : {};
      const past = answer.ok && (id || live.from) ? live.told(known) : [];
      if (live.stop === stop) [live.past, live.heard] = [past, Date.now()];
      return answer;
    };
    [$('live-start').textContent, $('live-stop').disabled] = ['Restart', false];
    try {
      const each = (event) => live.stop === stop && live.take(event);
      const how = { parser: live.parser, signal, single: !live.pattern, ask, each };
      const over = await follow({ ...how, tell: (...state) => tell(...live.words(...state)) });
      if (over) tell(live.ended ? `ended: ${live.ended}` : 'ended', kGrowthKinds[live.ended] ?? 'none');
      else tell(signal.reason === kHidden ? 'paused' : 'stopped', 'none');
    } catch (error) {
      const hint = error.status === 401 && !token ? ' · enter an access token at the top of the page' : '';
      tell(`rejected: ${error.message}${hint}`, 'bad');
    }
    if (live.stop !== stop || signal.reason === kHidden) return;
    const focused = document.activeElement === $('live-stop');
    [$('live-start').textContent, $('live-stop').disabled] = ['Start', true];
    if (focused) $('live-start').focus();
    if (live.view === 'text' && live.total) live.draw();
  },

  words(state, wait) {
    if (wait === undefined) return [state, state === 'open' ? 'good' : 'warn'];
    return [`${state === 'ended' ? 'closed by the node' : state}, retrying in ${seconds(wait / 1000)}`, 'warn'];
  },

  /** What the node knows of the channel. If that is a run or has values, the view changes to fit. */
  async describe(from) {
    const { stop } = live;
    if (live.view !== 'events') return {};
    const query = `${from.startsWith('last=') ? from : 'last=1000'}${live.pattern ? '&match=true' : ''}`;
    const path = `channels/${encodeURIComponent(live.channel)}?${query}`;
    const known = await fetched(path, 'json').catch(() => ({}));
    const fitting = known.latest ? 'values' : known.growth && 'text';
    if (fitting && !$('live-as').value && !stop.signal.aborted) live.open(fitting);
    return known;
  },

  /** The events that the stream is about to repeat. Where the node tells none, they may come from a transport's log. */
  told({ last = [] }) {
    if (!last.length) return kUnknown;
    const next = last.findLastIndex(({ id }) => live.seen.includes(id)) + 1;
    return last.slice(next).map(({ id, seconds_ago: age }) => ({ id, at: poll.timeOf(age) }));
  },

  /** When the event came to the node; null: that is not known. */
  timeOf({ id }) {
    const pause = Date.now() - live.heard;
    live.heard += pause;
    // What is repeated comes in one go.
    if (live.past === kUnknown && pause > kPause) live.past = [];
    if (!live.past.length) return new Date();
    const i = live.past.findIndex((event) => event.id === id);
    return i < 0 ? null : live.past.splice(0, i + 1).at(-1).at;
  },

  /** The page is hidden, or seen again. */
  turn() {
    if (document.hidden && !$('live-stop').disabled) live.stop.abort(kHidden);
    else if (!document.hidden && live.stop?.signal.reason === kHidden) live.follow();
  },

  /** Frames of the screen gather what arrives, and drop what would not stay to be seen. */
  take(event) {
    live.total += 1;
    live.ended = event.reason ?? live.ended;
    const at = live.timeOf(event);
    // A run may begin after the stream has.
    if (live.total === 1 && !live.pattern) live.describe('last=1');
    if (live.view === 'text') runView.take(event);
    else if (live.view === 'values') valuesView.take(event);
    else if (live.passes(event) && live.waiting.push({ ...event, at }) > kShown) live.waiting.shift();
    if (live.seen.push(event.id) > kShown) live.seen.shift();
    live.frame ||= requestAnimationFrame(live.draw);
  },

  passes: (event) => event.type === 'gap' || passesFilter(event),

  filter() {
    for (const row of [...$('events').children, ...$('values').children]) show(row, live.passes(row.event));
    live.draw();
  },

  pause(paused) {
    live.paused = paused;
    say($('live-pause'), paused ? 'Resume' : 'Pause');
    live.draw();
  },

  draw() {
    live.frame = 0;
    if (live.paused) return say($('live-count'), `paused · ${plural(live.total, 'event')} received`);
    if (live.view === 'values') return valuesView.draw();
    if (live.view === 'text') runView.draw();
    const log = $('log');
    const fromTop = log.scrollTop;
    const before = log.scrollHeight;
    const named = live.waiting.findLast((event) => event.type !== 'message' && !live.special(event));
    if (named)
      say($('named'), `onmessage ignores named events. Use addEventListener(${JSON.stringify(named.type)}, …).`);
    $('events').prepend(...live.waiting.reverse().map(live.row));
    live.waiting = [];
    // Who has scrolled down to read keeps the place.
    if (fromTop > 0) log.scrollTop = fromTop + log.scrollHeight - before;
    while ($('events').children.length > kShown) $('events').lastElementChild.remove();
    const more = live.view === 'events' ? live.shownText() : '';
    say($('live-count'), live.total ? `${plural(live.total, 'event')}${more}` : '');
  },

  shownText() {
    if (filterText()) return `, ${$('events').querySelectorAll('li:not([hidden])').length} matching the filter`;
    const { length } = $('events').children;
    return live.total > length ? `, ${length === kShown ? 'the last ' : ''}${length} shown` : '';
  },

  /** The class of an event that the node itself has made. */
  special: ({ type, reason }) => (reason || type === 'token-expiring' ? 'notice' : type === 'gap' && 'gap'),

  row(event) {
    const { id, type, at, reason } = event;
    const special = live.special(event);
    const name = type === 'gap' ? 'gap: events were lost' : `${type}${reason ? `: ${reason}` : ''}`;
    const head = make('div', null, make('b', null, name), make('span', null, id || 'no ID'));
    if (event.channels && !special) head.prepend(make('strong', null, event.channels.join(', ')));
    if (at) head.append(make('time', { datetime: at.toISOString(), title: 'Arrival time on this node' }, clock(at)));
    const row = make('li', special ? { class: special } : null, head, dataBlock(event));
    return Object.assign(row, { event, hidden: !live.passes(event) });
  },

  clear() {
    [live.waiting, live.total] = [[], 0];
    runView.clear();
    valuesView.clear();
    for (const id of ['events', 'named', 'values', 'run-text', 'run-end']) $(id).replaceChildren();
    say($('live-count'), '');
  },
};

/** Says who reads the channel of the live view, if it is one of `told`: names, and patterns with stars. */
async function showClients(told = []) {
  const { channel, pattern: many } = live;
  if (many || channel === undefined) return;
  const fits = (pattern) => {
    const texts = pattern.split('*').map((text) => text.replace(/[^\w/]/g, '\\$&'));
    return new RegExp(`^${texts.join('.*')}$`, 's').test(channel);
  };
  let text = live.remark();
  if (told.some(fits)) {
    const { clients, total } = await fetched(`channels/${encodeURIComponent(channel)}/clients`, 'json');
    const names = clients.slice(0, kShownClients).map(({ client }) => client);
    text = `${plural(total, 'client')} present: ${names.join(', ')}${total > kShownClients ? ', …' : ''}`;
  }
  if (channel === live.channel) say($('here'), text);
}

/** The request that publishes what the form says; throws a Refusal where the data is not what it says it is. */
function publishing() {
  const [data, name, type] = [$('publish-data').value, $('publish-event').value, $('publish-type').value];
  const post = (contentType, body) => ({ method: 'POST', headers: { 'Content-Type': contentType }, body });
  if (type === 'text' && !name) return post('text/plain; charset=utf-8', data);
  // In a form text stays text. But an empty field counts as absent there.
  if (type === 'text' && data) return { method: 'POST', body: new URLSearchParams({ event: name, data }) };
  const value = type === 'text' ? '""' : data;
  try {
    JSON.parse(value);
  } catch (error) {
    throw new Refusal(0, `data: expected JSON: ${error.message}`);
  }
  // As it was written: numbers beyond 2^53 would not survive a way through JavaScript.
  return post('application/json', `{${name ? `"event":${JSON.stringify(name)},` : ''}"data":${value}}`);
}

async function publish() {
  const output = $('publish-answer');
  say(output, '', 'none');
  try {
    const channel = $('publish-channel').value;
    const path = `publish/${encodeURIComponent(channel)}?subscribers=true`;
    const { id, subscribers } = await fetched(path, 'json', publishing());
    const readers = `${plural(subscribers, 'subscriber')} on this node`;
    const hint = channel.includes('*') ? ' · the * is part of the channel name, not a pattern' : '';
    say(output, `Published as ${id} · ${readers}${hint}`, 'good');
  } catch (error) {
    say(output, error.message, 'bad');
  }
}
