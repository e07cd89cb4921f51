// The size of the stored data: one copy of the keys, values, items and events, as in the Buckets view. The nodes' storage is no
// measure of it, because it includes all copies, and write buffers of several MiB.

import { isAdmin } from './account.js';
import { get } from './api.js';
import { redraw } from './dom.js';
import { size, sum } from './words.js';

/** Counting queries every partition, so it is not repeated every second. */
const COUNT_EVERY = 30_000;

/** Null if a count is missing, and undefined before the first reply. @type {number | null | undefined} */
let bytes;
let countedAt = -Infinity;

export function expireDataSize() {
  countedAt = -Infinity;
}

export async function refreshDataSize() {
  if (performance.now() - countedAt < COUNT_EVERY) return;
  countedAt = performance.now();
  try {
    const { buckets } = /** @type {{ buckets: Bucket[] }} */ (await get('/v1/buckets'));
    const sizes = buckets.flatMap(bucket => bucket.bytes ?? []);
    bytes = sizes.length === buckets.length ? sum(sizes) : null;
  } catch {
    bytes = null;
  }
  redraw();
}

/** Returns the size, and what it covers. @returns {[string, string]} */
export function dataSize() {
  if (bytes === undefined) return ['–', 'being counted'];
  if (bytes === null) return ['–', 'could not be counted'];
  return [size(bytes), isAdmin() ? 'one copy of all buckets' : 'one copy of your buckets'];
}
