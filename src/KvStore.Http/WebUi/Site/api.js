// The HTTP client of the web UI. All requests go to the node that served the UI.

/** @typedef {{ body?: BodyInit, headers?: Record<string, string>, seconds?: number, accept?: number[] }} Terms */

const MAX_ADDRESS = 8000;

/** The node has rejected the browser's credentials. */
export class LoginError extends Error {}

/** @param {string | number | boolean | Bytes} value */
const encoded = value => Array.from(value instanceof Uint8Array ? value : new TextEncoder().encode(String(value)),
  byte => /[\w.-]/.test(String.fromCharCode(byte)) ? String.fromCharCode(byte) : `%${byte.toString(16).padStart(2, '0')}`).join('');

/**
 * Sends a request. Throws the node's error message, unless the request succeeded or its status is in `accept`.
 * @param {string} method @param {string} path @param {Query} query @param {Terms} terms
 */
export async function send(method, path, query = {}, { body, headers, seconds = 20, accept = [] } = {}) {
  // The page's URL may contain a password, which fetch rejects. The origin never does.
  const url = new URL(path, location.origin);
  url.search = Object.entries(query).flatMap(([name, values]) => [values ?? []].flat().map(value => `${name}=${encoded(value)}`)).join('&');
  if (url.href.length > MAX_ADDRESS) throw new Error('The request is too long for a URL. Nothing was changed. Use a Redis client for it.');
  const answer = await fetch(url, { method, body, headers, cache: 'no-store', signal: AbortSignal.timeout(seconds * 1000) }).catch(() => {
    throw new Error(`The node did not answer. ${method === 'GET' ? 'Try again.' : 'The change may have been made. Check before you try again.'}`);
  });
  if (answer.ok || accept.includes(answer.status)) return answer;
  const said = await answer.json().catch(() => ({}));
  throw new (answer.status === 401 ? LoginError : Error)(said.message ?? `The node returned status ${answer.status}. Check its log.`);
}

/** @template T @param {string} path @param {Query} [query] @param {Terms} [terms] @returns {Promise<T>} */
export async function get(path, query, terms) {
  return (await send('GET', path, query, terms)).json();
}

/**
 * Requests a change. Returns the node's message, which is often empty.
 * @param {string} method
 * @param {string} path
 * @param {Query} [query]
 */
export async function change(method, path, query) {
  return String((await (await send(method, path, query, { seconds: 90 })).json()).message ?? '');
}

/** @param {string} bucket */
export const bucketPath = bucket => `/v1/buckets/${encodeURIComponent(bucket)}`;

/** @param {unknown} problem */
export const messageOf = problem => problem instanceof Error ? problem.message : String(problem);
