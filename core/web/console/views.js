// @ts-check
/* global $, count, fill, kGrowthKinds, kShown, kShownText, live, make, rowOf, say, show */
const kMostRunText = 200_000;
const kMostValues = 10_000;
const byName = new Intl.Collator('en', { numeric: true }).compare;

/**
 * Indents JSON. It changes only white space, because parsing would round numbers above 2^53.
 * @param {string} json
 */
function formatted(json) {
  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(depth, 20))}`;
  return json.replace(/"(?:[^"\\]|\\.)*"|\{\}|\[\]|[{}[\],:]|\s+/g, (part) => {
    const opens = part === '{' || part === '[';
    const closes = part === '}' || part === ']';
    depth += Number(opens) - Number(closes);
    if (opens || part === ',') return part + line();
    if (closes) return line() + part;
    return part === ':' ? ': ' : part.trim();
  });
}

/**
 * Parses `data` if it is a JSON object or array, and returns null otherwise.
 * @param {string} data
 */
function objectIn(data) {
  try {
    return /^\s*[{[]/.test(data) ? JSON.parse(data) : null;
  } catch {
    return null;
  }
}

/**
 * Returns the element for the data of an event. Clicking it formats JSON.
 * @param {StreamEvent} event
 */
function dataBlock({ data, cut }, expanded = false) {
  const brief = cut || data.length > kShownText ? `${data.slice(0, kShownText)}… (truncated)` : data;
  if (!objectIn(data)) return make('pre', null, brief);
  /** @type {HTMLElement} */
  const block = make('pre', { role: 'button', tabindex: 0, title: 'Click to format the JSON' });
  /** @param {boolean} wanted */
  const expand = (wanted) => {
    expanded = wanted;
    block.setAttribute('aria-expanded', String(wanted));
    say(block, wanted ? formatted(data) : brief);
  };
  block.addEventListener('click', () => getSelection()?.isCollapsed && expand(!expanded));
  block.addEventListener('keydown', ({ key }) => key === 'Enter' && expand(!expanded));
  expand(expanded);
  return block;
}

const filterText = () => $('live-filter').value.toLowerCase();

/** @param {StreamEvent} event */
function passesFilter({ channels: names = [], type, data }, wanted = filterText()) {
  return !wanted || [...names, type, data].some((text) => text.toLowerCase().includes(wanted));
}

/** Displays a run as one growing text. */
const runView = {
  text: '',
  inLine: false, // the text ends within a line
  detail: '', // the explanation in the run's `end` event

  clear() {
    runView.text = '';
    runView.inLine = false;
    runView.detail = '';
  },

  /** @param {string} data */
  lineOf: (data) => `${runView.inLine ? '\n' : ''}${data}\n`,

  /**
   * Returns the text of an LLM chunk. Other JSON is returned as a line of its own.
   * @param {StreamEvent} event
   * @returns {string}
   */
  textOf({ type, data, cut }) {
    if (type === 'gap') return '\n[events were lost]\n';
    const chunk = objectIn(data);
    if (!chunk) return cut ? `${data}… (truncated)\n` : data;
    const words = [chunk.choices?.[0]?.delta?.content, chunk.delta?.text, chunk.delta];
    return words.find((each) => typeof each === 'string') ?? runView.lineOf(data);
  },

  /** @param {StreamEvent} event */
  take(event) {
    if (event.reason) runView.detail = objectIn(event.data)?.detail ?? '';
    if (event.reason || event.type === 'token-expiring') return;
    const text = runView.textOf(event);
    if (text) runView.inLine = !text.endsWith('\n');
    runView.text += text;
    if (runView.text.length > 2 * kMostRunText) runView.text = `…${runView.text.slice(-kMostRunText)}`;
  },

  /** Renders blocks of 100 lines, because the browser lays out a whole block again when it changes. */
  drawText() {
    const blocks = runView.text.match(/(?:[^\n]*\n){100}|[^]+/g) ?? [];
    /** @type {(block: { firstChild: Text }, i: number) => void} */
    const update = ({ firstChild: text }, i) => {
      if (!blocks[i].startsWith(text.data)) text.data = blocks[i];
      else if (blocks[i].length > text.length) text.appendData(blocks[i].slice(text.length));
    };
    fill($('run-text'), [...blocks.keys()], String, () => make('span', null, ''), update);
  },

  draw() {
    const box = $('run');
    const atEnd = box.scrollHeight - box.scrollTop - box.clientHeight < 8;
    runView.drawText();
    const end = [`ended: ${live.ended}`, runView.detail].filter(Boolean).join(' · ');
    if (live.ended) say($('run-end'), end, kGrowthKinds[/** @type {keyof typeof kGrowthKinds} */ (live.ended)]);
    else if ($('live-stop').disabled) say($('run-end'), 'not subscribed', 'none');
    else say($('run-end'), 'streaming', kGrowthKinds.growing);
    if (atEnd) box.scrollTop = box.scrollHeight;
  },
};

/** Displays the current values of a channel group with `latest` as a table. */
const valuesView = {
  /** @type {Map<string, StreamEvent>} */
  all: new Map(),
  /** @type {string[]} */
  names: [], // sorted, as of the last render
  sorted: true, // no channel has been added or removed since then

  clear() {
    valuesView.all.clear();
    valuesView.names = [];
  },

  /** @param {StreamEvent} event */
  take(event) {
    const { all } = valuesView;
    const before = all.size;
    const [channel] = event.channels ?? [];
    if (event.type === 'reset') all.clear();
    else if (event.type === 'removed') all.delete(objectIn(event.data)?.channel);
    else if (channel && (all.size < kMostValues || all.has(channel))) all.set(channel, event);
    if (all.size !== before) valuesView.sorted = false;
  },

  /** Starts from the previous order, because sorting 10,000 names from scratch takes many frames. */
  sort() {
    const { all, names } = valuesView;
    valuesView.names = [...new Set([...names, ...all.keys()])].filter((name) => all.has(name)).sort(byName);
    valuesView.sorted = true;
  },

  draw() {
    const { all } = valuesView;
    if (!valuesView.sorted) valuesView.sort();
    const wanted = filterText();
    const names = valuesView.names.filter((name) => passesFilter(/** @type {StreamEvent} */ (all.get(name)), wanted));
    /** @param {string} name */
    const build = (name) => rowOf($('values'), make('td', null, name), make('td'));
    fill($('values'), names.slice(0, kShown), String, build, valuesView.update);
    const shown = Math.min(names.length, kShown);
    say($('live-count'), `${count(shown)} of ${count(all.size)}${all.size === kMostValues ? ' or more' : ''} values`);
  },

  /**
   * @param {HTMLElement & { lastChild: Element, event?: StreamEvent }} row
   * @param {string} name
   */
  update(row, name) {
    const event = /** @type {StreamEvent} */ (valuesView.all.get(name));
    show(row, true);
    if (row.event === event) return;
    row.event = event;
    row.lastChild.replaceChildren(dataBlock(event, row.querySelector('[aria-expanded=true]') !== null));
  },
};
