// Applications on widely used clients, and what each client does with a stream.
//   open(stage, url, certificate) -> function that returns the events that the application has seen: [{type, data, id}]
// `certificate` is the file to trust where the URL is https.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { browsers, libraries, usesBrowser } from './clients.mjs';
import { ConsolePage } from './console.mjs';
import { goProgram } from './go.mjs';
import { Program, root } from './process.mjs';
import { pythonFor } from './python.mjs';
import { noWebkit } from './webkit.mjs';

export const positionEvent = 'sse-cluster-position';
const listened = ['message', 'tick', 'gap', positionEvent];

/** An EventSource with a listener for each name. */
const eventSource = (client) => async (stage, url, certificate) => {
  const source = await client.open(url, listened, certificate);
  stage.defer(() => source.close());
  return async () => (await source.state()).events;
};

const moduleText = (name) =>
  readFileSync(createRequire(import.meta.url).resolve(`@microsoft/fetch-event-source/lib/esm/${name}.js`), 'utf8');

/** A page that uses fetch-event-source as its README says: it tries again when the server ends the stream. */
const fetchEventSource = (browser) => async (stage, url) => {
  const page = await browser.page();
  stage.defer(() => page.close());
  await page.goto(new URL('/livez', url).href);
  await page.evaluate(
    async (address, parse, fetch) => {
      const addressOf = (text) => URL.createObjectURL(new Blob([text], { type: 'text/javascript' }));
      const { fetchEventSource } = await import(addressOf(fetch.replace('./parse', addressOf(parse))));
      globalThis.seen = [];
      fetchEventSource(address, {
        openWhenHidden: true,
        onmessage: ({ event, data, id }) => globalThis.seen.push({ type: event || 'message', data, id }),
        onclose: () => {
          throw new Error('ended by the server');
        },
      });
    },
    url,
    moduleText('parse'),
    moduleText('fetch'),
  );
  return () => page.evaluate(() => globalThis.seen);
};

/** A program that prints each event as a line of JSON; `command(url, certificate)` is its {program, args}. */
const printing = (command) => async (stage, url, certificate) => {
  const { args, ...options } = command(url, certificate);
  const program = new Program(args.filter(Boolean), options);
  stage.defer(() => (program.signal('SIGKILL'), program.exited));
  return () => {
    if (program.ended) throw new Error(`the client ended: ${program.output}`);
    const lines = program.stdout.split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line)).map(({ event, data, id }) => ({ type: event || 'message', data, id }));
  };
};

/** What `make` returns, asked for once: {path}, or {missing}, which says why there is nothing. */
function prepared(make) {
  let found;
  return () => {
    if (found) return found;
    try {
      return (found = { path: make() });
    } catch (error) {
      return (found = {
        missing: String(error.stderr || error.message)
          .trim()
          .split('\n')
          .at(-1),
      });
    }
  };
}

const interpreter = prepared(() => pythonFor('python-clients'));
const library = prepared(() => goProgram('r3labs-sse'));

const python = (name) => ({
  missing: () => interpreter().missing,
  open: printing((url, certificate) => ({
    program: interpreter().path,
    args: [join(root, 'tests/interop/python-clients/application.py'), name, url, certificate],
  })),
});

const go = {
  missing: () => library().missing,
  open: printing((url, certificate) => ({ program: library().path, args: [url, certificate] })),
};

/** The command `subscribe` of a build; `options` are those of Program. */
export const subscribeCommand = (options) =>
  printing((url, certificate) => ({
    ...options,
    args: ['subscribe', url, '--json', ...(certificate ? ['--ca-file', certificate] : [])],
  }));

const consolePath = '/subscribe?channel=c&names=true';

/** The live view of the console. */
async function consolePage(stage, url) {
  const at = new URL(url).origin;
  const shown = await ConsolePage.open(stage, undefined, { at, by: browsers.trusting, seen: true });
  // Keys and clicks go astray while other pages of the browser are in front.
  await shown.page.evaluate(() => {
    document.querySelector('#live-channel').value = 'c';
    document.querySelector('#live-from').value = '';
    document.querySelector('#live-start').click();
  });
  const rows = () =>
    shown.page.$$eval('#log li', (items) =>
      items.map((item) => {
        const [type, data, id] = ['b', 'pre', 'span'].map((part) => item.querySelector(part).textContent);
        return { type, data, id };
      }),
    );
  return async () => (await rows()).reverse();
}

const webkit = { open: eventSource(browsers.webkit), missing: () => noWebkit };
const liveView = { open: consolePage, path: consolePath, plain: true };
const sseclient = { ...python('sseclient'), plain: true }; // it asks for gzip, and does not unpack it
const sanity = libraries['eventsource-client'];

const both = ['HTTP/1.1', 'HTTP/2'];
const old = ['HTTP/1.1'];

/**
 * Of each client:
 * - `versions` of HTTP that it speaks;
 * - `told`: how a node tells it positions: by `events`, by `blocks` without data, or by `lines` that end no block;
 * - `keeps`: the ids that it sends back: those of `events`, those of `blocks` too, or those of any `lines`;
 * - `quiet`: its application does not show the events that tell positions;
 * - `empties`: how many events without data its application gets where a stream and then a refusal end within a block;
 * - `idle`: limits.idle_time of its node;
 * - `plain`: it is not tried with gzip;
 * - `missing()`: why it cannot run here.
 */
export const pages = {
  Chromium: { open: eventSource(browsers.trusting), versions: both, told: 'events', keeps: 'blocks' },
  ...(usesBrowser('firefox') && {
    Firefox: { open: eventSource(browsers.firefox), versions: both, told: 'events', keeps: 'events' },
  }),
  ...(usesBrowser('webkit') && {
    WebKit: { ...webkit, versions: both, told: 'events', keeps: 'events' },
  }),
  'fetch-event-source': { open: fetchEventSource(browsers.trusting), versions: both, told: 'lines', keeps: 'lines' },
  'the console': { ...liveView, versions: old, told: 'events', keeps: 'blocks', quiet: true },
};

export const programs = {
  undici: { open: eventSource(libraries.undici), versions: both, told: 'events', keeps: 'blocks' },
  eventsource: { open: eventSource(libraries.eventsource), versions: both, told: 'events', keeps: 'events' },
  'eventsource-client': { open: eventSource(sanity), versions: old, told: 'events', keeps: 'events' },
  'httpx-sse': { ...python('httpx-sse'), versions: both, told: 'lines', keeps: 'events' },
  'sseclient-py': { ...python('sseclient-py'), versions: old, told: 'lines', keeps: 'events' },
  // It reads on behind the end of an answer, until the connection is closed.
  sseclient: { ...sseclient, versions: old, told: 'lines', keeps: 'lines', empties: 1, idle: '1s' },
  'r3labs/sse': { ...go, versions: both, told: 'lines', keeps: 'lines', empties: 2 },
  'sse-cluster subscribe': { open: subscribeCommand({}), versions: old, told: 'blocks', keeps: 'blocks', plain: true },
};
