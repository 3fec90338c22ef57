// Real EventSource clients behind one interface:
//   open(url, names) -> { state(): {opens, errors, readyState, events: [{type, data, id}]}, close() }
// The libraries take a third argument, the file of a certificate to trust; then they speak HTTP/2.
import { readFileSync } from 'node:fs';
import puppeteer from 'puppeteer-core';
import { EventSource as Eventsource } from 'eventsource';
import { createEventSource } from 'eventsource-client';
import { Agent, EventSource as Undici, fetch as undiciFetch } from 'undici';
import { launchWebkit } from './webkit.mjs';

const trusting = (file) => new Agent({ allowH2: true, connect: { ca: readFileSync(file) } });

/** `make(url, dispatcher)` is an EventSource; the dispatcher, of undici, is there to trust a certificate. */
function standard(make) {
  return async (url, names, certificate) => {
    const seen = { opens: 0, errors: 0, events: [] };
    const source = make(url, certificate && trusting(certificate));
    source.addEventListener('open', () => (seen.opens += 1));
    source.addEventListener('error', () => (seen.errors += 1));
    for (const name of names) {
      source.addEventListener(name, ({ type, data, lastEventId }) => seen.events.push({ type, data, id: lastEventId }));
    }
    return { state: async () => ({ ...seen, readyState: source.readyState }), close: async () => source.close() };
  };
}

async function sanity(url) {
  const seen = { opens: 0, errors: 0, events: [] };
  const source = createEventSource({
    url,
    onConnect: () => (seen.opens += 1),
    onDisconnect: () => (seen.errors += 1),
    onMessage: ({ event, data, id }) => seen.events.push({ type: event ?? 'message', data, id }),
  });
  const states = { connecting: 0, open: 1, closed: 2 };
  return { state: async () => ({ ...seen, readyState: states[source.readyState] }), close: async () => source.close() };
}

const eventsource = (url, dispatcher) =>
  new Eventsource(url, dispatcher && { fetch: (input, init) => undiciFetch(input, { ...init, dispatcher }) });

export const libraries = {
  eventsource: { open: standard(eventsource) },
  'eventsource-client': { open: sanity },
  undici: { open: standard((url, dispatcher) => new Undici(url, { dispatcher })), keepsEmptyId: true },
};

const chromium = (more = {}) =>
  puppeteer.launch({
    ...more,
    browser: 'chrome',
    executablePath: '/usr/bin/chromium',
    headless: true,
    args: [
      '--no-sandbox',
      '--disable-dev-shm-usage',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-default-apps',
      '--disable-sync',
      '--disable-domain-reliability',
      '--no-first-run',
      '--disable-gpu',
      // A page on such a name is not a secure context, unlike one on 127.0.0.1.
      '--host-resolver-rules=MAP *.test 127.0.0.1',
      '--no-proxy-server',
      // Nobody sees the address bar, and its popups cost two thirds of the CPU time of a launch.
      '--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup',
    ],
  });

const firefox = () =>
  puppeteer.launch({
    browser: 'firefox',
    executablePath: '/usr/bin/firefox-esr',
    headless: true,
    acceptInsecureCerts: true,
    extraPrefsFirefox: {
      'network.captive-portal-service.enabled': false,
      'network.connectivity-service.enabled': false,
      'browser.safebrowsing.downloads.remote.enabled': false,
      'services.settings.server': '',
    },
  });

/** A browser started on first use: {open, page, quit}. Pages are of the stream's own origin. */
function browser(launch, more = {}) {
  let running;
  const newPage = async () => (await (running ??= launch())).newPage();
  const open = async (url, names) => {
    const page = await newPage();
    const load = () => page.goto(new URL('/livez', url).href);
    // On a busy machine the node may close the connection as idle before the browser has asked.
    await load().catch((error) => (error.message.includes('ERR_EMPTY_RESPONSE') ? load() : Promise.reject(error)));
    await page.evaluate(
      (address, types) => {
        const seen = (globalThis.seen = { opens: 0, errors: 0, events: [] });
        const source = (globalThis.source = new EventSource(address));
        source.addEventListener('open', () => (seen.opens += 1));
        source.addEventListener('error', () => (seen.errors += 1));
        for (const type of types) {
          source.addEventListener(type, (event) => seen.events.push({ type, data: event.data, id: event.lastEventId }));
        }
      },
      url,
      names,
    );
    const state = () => page.evaluate(() => ({ ...globalThis.seen, readyState: globalThis.source.readyState }));
    return { state, close: () => page.close() };
  };
  return { open, page: newPage, quit: async () => (await running)?.close(), ...more };
}

/** Whether this run uses the browser `name`. `scripts/test --ci` leaves Firefox and WebKit to the nightly run. */
export const usesBrowser = (name) => name === 'chromium' || !process.env.SSE_CHROMIUM_ONLY;

export const browsers = {
  chromium: browser(chromium, { keepsEmptyId: true }),
  /** The same, which takes certificates that nobody has signed. */
  trusting: browser(() => chromium({ acceptInsecureCerts: true })),
  firefox: browser(firefox),
  webkit: browser(launchWebkit),
};
