// An application as Laravel's connection `mercure` makes one: its pages join channels by Laravel Echo, and its server
// decides who may, and publishes.
import { readFileSync } from 'node:fs';
import { balancer, hub, post, signed } from './mercure.mjs';

const prefix = 'https://laravel.alt/echo/';
/** As `rawurlencode` of PHP does it. */
const encoded = (text) =>
  encodeURIComponent(text).replace(/[!'()*]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`);
const topicOf = (channel) => `${prefix}channel/${encoded(channel)}`;
const whispersOf = (channel) => `${prefix}whisper/${encoded(channel)}`;

/**
 * What pages have in the place of Laravel Echo, where SSE_ECHO does not name a build of it that has the connector: the
 * same requests to application and hub. Runs in a page.
 */
function standIn() {
  const topicIn = (name) => `https://laravel.alt/echo/channel/${encodeURIComponent(name)}`;
  class Channel {
    handlers = {};
    members = new Map();
    on(event, handler) {
      this.handlers[event] = handler;
      return this;
    }
    listen = (event, handler) => this.on(event.slice(1), handler);
    here = (handler) => this.on('here', handler);
    joining = (handler) => this.on('joining', handler);
    leaving = (handler) => this.on('leaving', handler);
  }
  globalThis.Echo = class {
    channels = new Map();
    constructor({ host }) {
      this.host = host;
      queueMicrotask(() => this.open());
    }
    add(name) {
      this.channels.set(name, new Channel());
      return this.channels.get(name);
    }
    channel = (name) => this.add(name);
    private = (name) => this.add(`private-${name}`);
    join = (name) => this.add(`presence-${name}`);
    async open() {
      const names = [...this.channels.keys()];
      const rooms = names.filter((name) => name.startsWith('presence-'));
      const headers = { 'content-type': 'application/json' };
      await fetch('/broadcasting/auth', { method: 'POST', headers, body: JSON.stringify({ channel_names: names }) });
      const query = new URLSearchParams(names.map((name) => ['match', topicIn(name)]));
      const list = (name) => `${this.host}/subscriptions/exact/${encodeURIComponent(topicIn(name))}`;
      const told = (name) => `${this.host}/subscriptions/:match_type/${encodeURIComponent(topicIn(name))}/:subscriber`;
      for (const name of rooms) query.append('match_urlpattern', told(name));
      const source = new EventSource(`${this.host}?${query}`, { withCredentials: true });
      source.onmessage = ({ data }) => {
        const { channels, event, payload } = JSON.parse(data);
        for (const name of channels) this.channels.get(name)?.handlers[event]?.(payload);
      };
      source.addEventListener('mercure', ({ data }) => this.move(JSON.parse(data)));
      source.onopen = async () => {
        for (const name of rooms) {
          const { subscriptions } = await (await fetch(list(name), { credentials: 'include' })).json();
          const { members, handlers } = this.channels.get(name);
          for (const { subscriber, payload } of subscriptions) if (payload) members.set(subscriber, payload);
          handlers.here([...members.values()]);
        }
      };
    }
    move({ match, subscriber, active, payload }) {
      const name = [...this.channels.keys()].find((each) => topicIn(each) === match);
      const { members, handlers } = this.channels.get(name) ?? new Channel();
      const member = payload ?? members.get(subscriber);
      if (!member || active === members.has(subscriber)) return;
      if (active) members.set(subscriber, member);
      else members.delete(subscriber);
      handlers[active ? 'joining' : 'leaving']?.(member);
    }
  };
}

const echo = process.env.SSE_ECHO ? readFileSync(process.env.SSE_ECHO, 'utf8') : `(${standIn})()`;
const subscribing = (topics, more) => ({
  type: 'https://mercure.rocks/authorization-detail',
  actions: ['subscribe'],
  topics,
  ...more,
});

/** What the token of `user` says of a channel; a public one needs nothing. */
function rightsOn(channel, user) {
  const topic = { match: topicOf(channel) };
  const whispers = subscribing([{ match: whispersOf(channel) }], { actions: ['subscribe', 'publish'] });
  if (channel.startsWith('private-')) return [subscribing([topic]), whispers];
  if (!channel.startsWith('presence-')) return [];
  const told = `${hub}/subscriptions/:match_type/${encoded(topic.match)}{/:subscriber}?`;
  const list = { match: told, match_type: 'urlpattern' };
  return [subscribing([topic, list], { payload: { user_id: user, user_info: { name: user } } }), whispers];
}

/** `nodes` are its hub, which is to be found at its own origin, as behind a proxy; with `apart` it is at the node's. */
export class Application {
  nodes = [];
  apart = false;

  static async start(stage) {
    const application = new Application();
    const own = (...exchange) => application.#answer(...exchange);
    application.port = await balancer(stage, () => application.nodes, own);
    return application;
  }

  get url() {
    return `http://127.0.0.1:${this.port}`;
  }

  /** Laravel's `MERCURE_URL` and `MERCURE_PUBLIC_URL`. */
  get hub() {
    return `http://127.0.0.1:${this.apart ? this.nodes[0].port : this.port}${hub}`;
  }

  #token(details, claims) {
    const exp = Math.floor(Date.now() / 1000) + 300;
    const rights = details.length ? { authorization_details: details } : {};
    return signed({ aud: this.hub, iss: this.url, exp, ...rights, ...claims }, 'at+jwt');
  }

  #answer(request, response) {
    const { pathname } = new URL(request.url, this.url);
    if (pathname === '/broadcasting/auth') return (this.#authorize(request, response), true);
    if (!pathname.startsWith('/page/')) return false;
    const headers = { 'content-type': 'text/html', 'set-cookie': `user=${pathname.slice(6)}; Path=/` };
    return response.writeHead(200, headers).end(`<!doctype html><script>${echo}</script>`);
  }

  async #authorize(request, response) {
    let body = '';
    for await (const chunk of request) body += chunk;
    const names = JSON.parse(body).channel_names;
    const user = /user=(\w+)/.exec(request.headers.cookie)[1];
    const token = this.#token(
      names.flatMap((name) => rightsOn(name, user)),
      { sub: user },
    );
    response.writeHead(200, {
      'content-type': 'application/json',
      'set-cookie': `mercureAuthorization=${token}; HttpOnly; SameSite=Strict; Path=${hub}`,
    });
    const told = { expires_in: 300, topic_prefix: prefix, client_events: true };
    response.end(JSON.stringify({ channel_names: names.map((name) => ({ name })), ...told }));
  }

  /** An event of the application; what its private channels get is a private update. */
  async broadcast(channel, payload) {
    const token = this.#token([{ ...subscribing([{ match: '*' }]), actions: ['publish'] }], { sub: 'app' });
    const data = JSON.stringify({ channels: [channel], event: 'Told', payload });
    const secretly = /^(private|presence)-/.test(channel) ? [['private', 'on']] : [];
    return post({ port: new URL(this.hub).port }, token, [['topic', topicOf(channel)], ['data', data], ...secretly]);
  }
}
