let token = '';
const refusedHere = new Map(); // how often this page itself was refused, by status

/** The answer to a request of this page's own node, by the token where there is one. */
async function request(path, options = {}) {
  const headers = { ...options.headers, ...(token && { Authorization: `Bearer ${token}` }) };
  const answer = await fetch(path, { cache: 'no-store', redirect: 'error', ...options, headers });
  if (!answer.ok) refusedHere.set(answer.status, (refusedHere.get(answer.status) ?? 0) + 1);
  return answer;
}

/** The body of a successful answer as `how` ("json", "text"); throws a Refusal. */
async function fetched(path, how, options = {}) {
  let answer;
  try {
    answer = await request(path, { signal: AbortSignal.timeout(10_000), ...options });
    if (answer.ok) return await answer[how]();
  } catch {
    throw new Refusal(0, 'the node did not respond');
  }
  throw await refusal(answer);
}
