// The users of an overload test, behind a random load balancer. Run it with `startChild`.
import { describeFindings } from '../delivery_checker.mjs';
import { Signer } from '../jwks.mjs';
import { pause } from '../wait.mjs';
import { checkMovedUsers, checkUsers } from './deliveries.mjs';
import { privateChannel, sharedChannel, targetsOf } from './targets.mjs';
import { User } from './user.mjs';

/** With more handshakes at once, this process would be slower to continue each of them than a real browser is. */
const maxConcurrentAttempts = 128;
const maxUsers = 30_000;
const maxAttemptsPerUser = 200;
/** Makes a token about 1 kB long. */
const profileClaim = 'p'.repeat(600);

export default class Crowd {
  #targets;
  #routes;
  #signer;
  #tokenSeconds;
  /** @type {Set<User>} */
  #users = new Set();
  #nextId = 0;
  /** First attempts go ahead of retries, which could otherwise use up all the time of this process. */
  #queues = { arrivals: [], retries: [] };
  #attempts = 0;
  /** By node name: how often each result of `User.connect` has occurred. */
  #outcomes;

  constructor(setup) {
    this.#targets = this.#routes = targetsOf(setup);
    this.#signer = Signer.make('HS256', undefined, { secret: setup.secret });
    this.#tokenSeconds = setup.lifetimeSeconds;
    this.#outcomes = Object.fromEntries(this.#targets.map(({ name }) => [name, {}]));
  }

  /** Sets the nodes to which the load balancer sends new connections. */
  route(names) {
    this.#routes = this.#targets.filter(({ name }) => names.includes(name));
  }

  /**
   * Adds users, and waits until each has made one attempt. Returns how many users have ever been added.
   * @param {number} count
   * @param {{ retry?: boolean }} [options] Without `retry`, a user gives up after the first attempt.
   */
  async arrive(count, { retry = true } = {}) {
    if (this.#nextId + count > maxUsers) throw new Error(`expected at most ${maxUsers} users`);
    const signer = await this.#signer;
    const firstAttempts = Array.from({ length: count }, async () => {
      const id = this.#nextId++;
      const claims = { sub: `${id}`, profile: profileClaim, sse: { subscribe: [sharedChannel, privateChannel(id)] } };
      const user = new User(id, await signer.token(claims, this.#tokenSeconds));
      this.#users.add(user);
      await this.#enqueue(this.#queues.arrivals, user, retry ? maxAttemptsPerUser : 1);
    });
    await Promise.all(firstAttempts);
    return this.#nextId;
  }

  /** Disconnects and forgets all users. */
  leave() {
    for (const user of this.#users) user.close();
    this.#users.clear();
  }

  /** By node name: the users who are `connected` now, how many of those have `resumed`, and all `outcomes` so far. */
  report() {
    const byNode = Map.groupBy(this.#users, (user) => user.node);
    const entries = Object.entries(this.#outcomes).map(([name, outcomes]) => {
      const users = byNode.get(name) ?? [];
      const resumed = users.filter(({ admissions }) => admissions.length > 1).length;
      return [name, { connected: users.length, resumed, outcomes }];
    });
    return Object.fromEntries(entries);
  }

  /**
   * Returns one line for each kind of problem; see `checkUsers`. Events that are newer than `publishes` are ignored.
   * @param {import('./backend.mjs').Publish[]} publishes Ordered by key, which counts from 0.
   */
  check(publishes, cluster) {
    return describeFindings(checkUsers(this.#usersUpTo(publishes), publishes, cluster));
  }

  /** Like `check`, for users who have been moved between the nodes; see `checkMovedUsers`. */
  checkMoved(publishes) {
    const { problems, counts } = checkMovedUsers(this.#usersUpTo(publishes), publishes);
    return { problems: describeFindings(problems), counts };
  }

  #usersUpTo(publishes) {
    return [...this.#users].map(({ id, node, admissions, received }) => {
      return { id, node, admissions, received: received.filter(({ key }) => !(key >= publishes.length)) };
    });
  }

  #enqueue(queue, user, attemptsLeft) {
    return new Promise((done) => {
      queue.push({ user, attemptsLeft, done });
      this.#startAttempts();
    });
  }

  #startAttempts() {
    const { arrivals, retries } = this.#queues;
    while (this.#attempts < maxConcurrentAttempts && arrivals.length + retries.length > 0) {
      const { user, attemptsLeft, done } = arrivals.shift() ?? retries.shift();
      if (this.#users.has(user)) this.#attempt(user, attemptsLeft).then(done);
      else done();
    }
  }

  async #attempt(user, attemptsLeft) {
    const target = this.#routes[Math.floor(Math.random() * this.#routes.length)];
    this.#attempts += 1;
    const outcome = await user.connect(target, () => {
      if (attemptsLeft > 1) pause(user.retryMs).then(() => this.#enqueue(this.#queues.retries, user, attemptsLeft - 1));
    });
    const outcomes = this.#outcomes[target.name];
    outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    this.#attempts -= 1;
    this.#startAttempts();
  }
}
