// Vue's `useChat` returns the chat's ID and messages as refs. These functions read them without importing Vue.

/**
 * @template T
 * @param {T | { value: T }} candidate
 * @returns {candidate is { value: T }}
 */
export function isRef(candidate) {
  return typeof candidate === 'object' && candidate !== null && 'value' in candidate;
}

/**
 * @template T
 * @param {T | { value: T }} candidate
 * @returns {T}
 */
export function unref(candidate) {
  return isRef(candidate) ? candidate.value : candidate;
}
