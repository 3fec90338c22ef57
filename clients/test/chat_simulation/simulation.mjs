import { Backend } from './backend.mjs';
import { describe, findDoubledText, findSecondModelCall, findWrongEnd } from './checker.mjs';
import { Cluster } from './cluster.mjs';
import { GlobalClock } from './time.mjs';

const START_TIMEOUT_MS = 60_000;
const ACTIONS = ['send', 'send', 'send', 'regenerate', 'stop', 'reload', 'reload', 'back', 'expire'];

/** One page load: a real `Chat` of the AI SDK with the transport's session and follower. */
class Tab {
  /** Whether the backend has rejected or dropped this tab's last request. */
  hasFailed = false;

  constructor({ clock, sdk, ai, cluster, backend }, messages) {
    const session = new sdk.ChatSession(cluster.channel(), START_TIMEOUT_MS);
    const post = ({ messages: sent }, run) => {
      clock.log('post', run, describe(sent));
      this.hasFailed = false;
      return backend.post(structuredClone({ messages: sent, run }), () => (this.hasFailed = true));
    };
    const transport = {
      sendMessages: (sending) => session.send(sending, (run) => post(sending, run)),
      reconnectToStream: ({ abortSignal }) => session.resume(abortSignal),
    };
    const load = async () => {
      await clock.sleep(clock.below(200));
      const saved = structuredClone(backend.saved);
      return clock.sleep(clock.below(200)).then(() => saved);
    };
    this.initialMessages = structuredClone(messages);
    this.chat = new ai.Chat({ id: 'chat', messages, transport, sendAutomaticallyWhen: ai.sendAutomaticallyWhen });
    this.session = session;
    session.follower = new sdk.Follower(session, this.chat, load);
  }

  get isBusy() {
    return this.chat.status === 'submitted' || this.chat.status === 'streaming';
  }
}

/** One user with up to three tabs of a chat, under the faults that the seed selects. */
export class Simulation {
  findings = new Set();
  #prompts = 0;
  #logged = [];

  /** `sdk`: the modules under test. `ai`: `Chat` and `sendAutomaticallyWhen` of one version of the AI SDK. */
  constructor(seed, sdk, ai, isVerbose) {
    const clock = new GlobalClock(seed, isVerbose);
    clock.install();
    Object.assign(this, { clock, sdk, ai, isVerbose });
    this.cluster = new Cluster(clock, sdk, { lagMs: clock.pick([5, 300, 1500]), retained: clock.pick([6, 99, 99]) });
    this.backend = new Backend(clock, sdk, this.cluster, {
      maxEventBytes: clock.pick([1024, 1 << 20]),
      queueMs: clock.pick([10, 10, 5000, 100_000]),
    });
    this.tabs = Array.from({ length: 1 + clock.below(3) }, () => new Tab(this, []));
  }

  async run() {
    const { clock, backend, cluster } = this;
    const advance = (ms) => clock.advance(ms, () => this.#observe());
    for (let step = 0; step < 10; step += 1) {
      clock.after(0, () => this.#act(clock.pick(ACTIONS), clock.below(this.tabs.length)));
      await advance(20 + clock.below(clock.pick([300, 3000, 10_000])));
    }
    // The tabs are checked after a whole period in which the backend has done nothing.
    const isWorking = () => backend.pending > 0 || cluster.open !== undefined;
    for (let isAtRest = false; !isAtRest;) {
      const [wasWorking, calls] = [isWorking(), backend.calls];
      await advance(START_TIMEOUT_MS + 15_000);
      isAtRest = !wasWorking && !isWorking() && backend.calls === calls;
    }
    for (const tab of this.tabs) this.#report(findWrongEnd(tab, backend));
    this.#report(findSecondModelCall(backend));
    for (const tab of this.tabs) tab.session.close();
  }

  #act(action, index) {
    const tab = this.tabs[index];
    // The user sends only where the form is enabled, and has only one request in the queue at a time.
    const maySend = !this.tabs.some((each) => each.isBusy) && this.backend.pending === 0;
    this.clock.log(action, 'in tab', index, maySend ? '' : '(busy)');
    if (action === 'send' && maySend) {
      const id = `prompt-${(this.#prompts += 1)}`;
      void tab.chat.sendMessage({ id, role: 'user', parts: [{ type: 'text', text: '?' }] });
    }
    if (action === 'regenerate' && maySend && tab.chat.messages.length > 0) void tab.chat.regenerate();
    if (action === 'stop' && tab.isBusy) void tab.session.stop();
    if (action === 'expire' && !this.cluster.open && this.backend.pending === 0) this.cluster.expire();
    if (action === 'reload' || action === 'back') {
      tab.session.close();
      this.tabs[index] = new Tab(this, structuredClone(action === 'back' ? tab.initialMessages : this.backend.saved));
    }
  }

  #observe() {
    for (const [index, { chat }] of this.tabs.entries()) {
      this.#report(findDoubledText(chat.messages));
      const text = this.isVerbose && `${chat.status} ${describe(chat.messages)} ${chat.error ?? ''}`;
      if (text && text !== this.#logged[index]) this.clock.log('  tab', index, (this.#logged[index] = text));
    }
  }

  #report(finding) {
    if (finding) this.findings.add(finding);
  }
}
