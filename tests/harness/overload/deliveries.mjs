// Checks what the users of an overload test have received.
import { checkDelivery } from '../delivery_checker.mjs';
import { privateChannel, sharedChannel } from './targets.mjs';

/**
 * A user must stay connected unless their node was killed, and must receive every event that was published after
 * their admission. Only a user who had to resume may receive a gap, and only for the time before they resumed.
 * @param {import('./user.mjs').User[]} users
 * @param {import('./backend.mjs').Publish[]} publishes
 * @param {{ killed?: string, persistent: boolean }} cluster `killed` names the node that the test has killed.
 * @returns {import('../delivery_checker.mjs').Finding[]}
 */
export function checkUsers(users, publishes, { killed, persistent }) {
  const byChannel = Map.groupBy(publishes, ({ channel }) => channel);
  return users.flatMap((user) => {
    const ended = user.admissions.find(({ node, endedBy }) => endedBy && node !== killed);
    if (ended) return [{ kind: 'a user was disconnected', detail: `user ${user.id}: ${JSON.stringify(ended)}` }];
    if (!user.node) return [];
    const own = [sharedChannel, privateChannel(user.id)].flatMap((channel) => byChannel.get(channel) ?? []);
    return checkUser(user, own, persistent).map((finding) => ({
      ...finding,
      detail: `user ${user.id} on ${user.node}: ${finding.detail}`,
    }));
  });
}

function checkUser({ admissions, received }, publishes, persistent) {
  const resumed = admissions.length > 1;
  const hasGap = received.some(({ gap }) => gap);
  const requiredSince = (hasGap ? admissions.at(-1) : admissions[0]).at;
  const writes = publishes.map((publish) => ({
    ...publish,
    acknowledged: publish.acknowledged && publish.beganAt > requiredSince,
  }));
  // On the relay, a subscriber that changes nodes can receive duplicates.
  const findings = checkDelivery(writes, received, { mayRepeat: () => resumed && !persistent });
  const problems = findings.filter(({ kind }) => kind !== 'needlessGap');
  if (hasGap && !resumed) {
    problems.push({ kind: 'a connected user received a gap', detail: received.find(({ gap }) => gap).gap });
  }
  return problems;
}

/**
 * For users whom graceful restarts and rebalancing move between relay nodes. Each must be connected in the end, and
 * must have received every event since their first admission, or a gap in its place. A move can cause duplicates.
 * @param {import('./user.mjs').User[]} users
 * @param {import('./backend.mjs').Publish[]} publishes
 * @returns {{ problems: import('../delivery_checker.mjs').Finding[], counts: Record<string, number> }} `counts` also
 *   has the findings that the guarantee permits.
 */
export function checkMovedUsers(users, publishes) {
  const permitted = ['lostWithGap', 'needlessGap', 'duplicate'];
  const byChannel = Map.groupBy(publishes, ({ channel }) => channel);
  const problems = [];
  const counts = {};
  const count = (name, amount = 1) => (counts[name] = (counts[name] ?? 0) + amount);
  for (const { id, node, admissions, received } of users) {
    if (!node) {
      problems.push({ kind: 'a user is not connected', detail: `user ${id}: ${JSON.stringify(admissions.at(-1))}` });
      continue;
    }
    const writes = [sharedChannel, privateChannel(id)]
      .flatMap((channel) => byChannel.get(channel) ?? [])
      .map((publish) => ({ ...publish, acknowledged: publish.acknowledged && publish.beganAt > admissions[0].at }));
    count('reconnects', admissions.length - 1);
    for (const { gap } of received) count(gap ? `gaps (${JSON.parse(gap).reason})` : 'deliveries');
    for (const { kind, detail } of checkDelivery(writes, received)) {
      if (permitted.includes(kind)) count(kind);
      else problems.push({ kind, detail: `user ${id}: ${detail}` });
    }
  }
  return { problems, counts };
}
