// The Keys view: a key browser, and the value and replicas of the open key.

import { isAdmin, mayWrite } from './account.js';
import { get, messageOf } from './api.js';
import { CopyWatch } from './copies.js';
import { h, redraw } from './dom.js';
import { button, callout, card, form, heading, input, quiet, select } from './parts.js';
import { ringPicture } from './ring-picture.js';
import { fromHex, fromText, inline, toHex } from './stored.js';
import { TABLE_BUCKET } from './tables.js';
import { ValuePanel } from './value.js';
import { count, percent } from './words.js';

/** A search pauses after MAX_REQUESTS requests or ENOUGH new keys. A list of MAX_LISTED keys is cleared when it continues. */
const MAX_REQUESTS = 10, ENOUGH = 50, MAX_LISTED = 1000;

/**
 * `unlisted` is the number of keys that were found earlier and have been cleared from the list.
 * @typedef {{ bucket: string, match: string, found: Set<string>, unlisted: number, next: string | null, searched: number, isRunning: boolean,
 *   problem: string }} Search
 */

/** @param {string} bucket @param {string} match @returns {Search} */
const newSearch = (bucket, match) => ({ bucket, match, found: new Set(), unlisted: 0, next: '0', searched: 0, isRunning: false, problem: '' });

let search = newSearch('', '');
/** @type {ValuePanel | null} */
let open = null;

/** @type {View} */
export const keys = {
  title: 'Keys',
  enter(cluster, address) {
    const [bucket, hex] = [address.get('bucket') ?? firstBucket(cluster), address.get('hex') ?? ''];
    if (bucket && (bucket !== search.bucket || !hex)) find(newSearch(bucket, ''));
    open = null;
    if (!/^([0-9a-f]{2})+$/.test(hex)) return;
    const copies = new CopyWatch({ bucket, hex });
    open = new ValuePanel(copies, exists => {
      if (search.bucket === bucket && !(exists && search.match)) search.found[exists ? 'add' : 'delete'](hex);
      return isAdmin() && copies.refresh(cluster, true);
    });
  },
  refresh(cluster) {
    // The account may have been given its first bucket.
    if (!search.bucket && firstBucket(cluster)) find(newSearch(firstBucket(cluster), ''));
    return open?.refresh(cluster);
  },
  render: cluster => !firstBucket(cluster) ? heading('No keys here', 'This account may not read any bucket of keys.') : [
    heading('Keys', isAdmin() ? 'Read and write a key, and see what each of its primaries holds.' : mayWrite() ? 'Read and write a key.' : 'Read a key.'),
    h('div.browser', {},
      finder(cluster),
      h('div.stack', { key: open ? addressOf(open.key) : '' }, !open ? h('p.card.empty', {}, 'Choose a key from the list, or open one by its name.')
        : !isAdmin() ? open.render() : [
        h('div.life', {}, open.render(), card('Its place on the ring', ringPicture(cluster, { key: open.copies.found }))),
        open.copies.render(cluster),
      ])),
  ],
};

/** @param {KeyName} key */
export const addressOf = key => `#keys?${new URLSearchParams({ ...key })}`;

/** Returns the buckets that the account may read. @param {Cluster} cluster */
const bucketsOf = ({ ring }) => [...ring.buckets.map(known => known.name).filter(name => name !== TABLE_BUCKET), ...ring.databases];

/** @param {Cluster} cluster */
const firstBucket = cluster => bucketsOf(cluster).includes('default') ? 'default' : bucketsOf(cluster)[0] ?? '';

/** @param {Search} mine */
async function find(mine) {
  if (mine.isRunning) return;
  search = Object.assign(mine, { isRunning: true, problem: '' });
  if (mine.found.size >= MAX_LISTED) [mine.unlisted, mine.found] = [mine.unlisted + mine.found.size, new Set()];
  const wanted = mine.found.size + ENOUGH;
  const match = !mine.match || /[*?[]/.test(mine.match) ? mine.match : `*${mine.match.replaceAll('\\', '\\\\')}*`;
  try {
    for (let asked = 0; mine === search && mine.next !== null && mine.found.size < wanted && asked < MAX_REQUESTS; asked++) {
      /** @type {{ keys: string[], next: string | null, searched: number }} */
      const page = await get('/page/api/keys', { bucket: mine.bucket, match, from: mine.next });
      for (const hex of page.keys) mine.found.add(hex);
      [mine.next, mine.searched] = [page.next, page.searched];
      redraw();
    }
  } catch (problem) {
    mine.problem = messageOf(problem);
  }
  mine.isRunning = false;
  redraw();
}

/** @param {Cluster} cluster */
function finder(cluster) {
  const { bucket, found, unlisted, next } = search;
  const total = count(unlisted + found.size, 'key') + (unlisted > 0 ? `, the last ${found.size} in the list` : '');
  /** @param {Event} event */
  const onchange = event => location.hash = addressOf({ bucket: /** @type {HTMLSelectElement} */ (event.target).value, hex: '' });
  return card('Find a key',
    select('Bucket', 'bucket', bucketsOf(cluster).map(name => [name]), bucket, { onchange }),
    form(typed => location.hash = addressOf({ bucket, hex: toHex(fromText(typed.key)) }), {},
      input(mayWrite() ? 'Open or create' : 'Name', 'key', { required: true, placeholder: 'name of a key' }), h('button', {}, 'Open')),
    form(typed => find(newSearch(bucket, typed.match)), { key: bucket },
      input('Search', 'match', { placeholder: 'text, or cart:*', value: search.match }), h('button', {}, 'Find')),
    search.problem && callout('bad', search.problem),
    h('ul.keys', {}, [...found].sort().map(hex =>
      h('li', { key: hex }, h('a', { href: addressOf({ bucket, hex }), 'aria-current': hex === open?.key.hex && 'true' }, inline(fromHex(hex), 80))))),
    quiet(next === null ? `${total}. The search is complete.` : `${total}. Searched ${percent(search.searched)}.`),
    next !== null && button(search.isRunning ? 'Searching…' : 'Find more', () => find(search)));
}
