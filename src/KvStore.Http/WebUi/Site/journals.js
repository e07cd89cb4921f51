// The Journals view: lists the event journals, their ids and tags, and their events and snapshots. It only reads.

import { get, messageOf } from './api.js';
import { h, redraw } from './dom.js';
import { Pager } from './pager.js';
import { badge, button, callout, card, form, heading, input, quiet, records, row, table } from './parts.js';
import { block, fromBase64, fromText, inline } from './stored.js';
import { number, size } from './words.js';

const PAGE = 20, FOLLOWED = 50, PAYLOAD_BYTES = 256 * 1024;

/** @typedef {{ bucket: string, state: string, slices: number, events: number | null, snapshots: number | null, bytes: number | null }} Journal */
/** @typedef {{ id: string, highest: number, deleted_to: number, purging: boolean }} Entity */
/** @typedef {{ tag: string, last_offset: number }} Tag */
/**
 * @typedef {{ offset: number | null, id: string, sequence: number, time: string, tags: string[], serializer: number | null,
 *   manifest: string, bytes: number, cut: boolean, format: string, payload: string, shown?: Bytes }} Entry
 */

let bucket = '';
/** @type {() => Child} */
let content = () => null;
/** The newest events, while they are followed. @type {{ query: Query, rows: Entry[], problem: string, isReading: boolean } | null} */
let followed = null;

/** @type {View} */
export const journals = {
  title: 'Journals',
  enter(_, address) {
    const [id, tag] = [address.get('id') ?? undefined, address.get('tag') ?? undefined];
    [bucket, followed] = [address.get('bucket') ?? '', null];
    content = !bucket ? allJournals() : id || tag || address.has('all') ? events(id, tag) : names(address.get('prefix') ?? '');
  },
  refresh: follow,
  render: () => [heading('Journals', 'The events and snapshots of Akka.Persistence. Looking at them does not disturb an actor.'), content()],
};

/** @param {string} list */
const pathOf = list => `/v1/journals/${encodeURIComponent(bucket)}/${list}`;

/** @param {Record<string, string>} query */
const addressOf = query => `#journals?${new URLSearchParams({ bucket, ...query })}`;

/** @param {string} stored */
const text = stored => inline(fromText(stored), 1024);

/** @param {string} kind @param {string} name */
const link = (kind, name) => h('a', { href: addressOf({ [kind]: name }) }, text(name));

/** @param {string} label @param {string[]} columns @param {Child[][]} rows */
const grid = (label, columns, rows) => h('div.items', {}, table(label, columns, rows));

/** @template T @param {string} path @param {Query} [query] @returns {Pager<T>} */
const pager = (path, query) => new Pager(async after => {
  for (;;) {
    /** @type {{ items: T[], next: string | null }} */
    const { items, next } = await get(path, { ...query, after, limit: PAGE });
    if (items.length > 0 || next === null) return { rows: items, next };
    after = next;
  }
});

function allJournals() {
  /** @type {Pager<Journal>} */
  const list = pager('/v1/journals');
  return () => card('All journals', list.render(
    all => records('Journals and their sizes', ['Bucket', 'State', '>Slices', '>Events', '>Snapshots', '>Data'], all.map(one => [
      link('bucket', one.bucket), badge(one.state === 'open' ? 'good' : 'note', one.state), one.slices,
      ...[one.events, one.snapshots].map(value => value === null ? '–' : number(value)), one.bytes === null ? '–' : size(one.bytes),
    ]), ['Bucket']),
    quiet('There is no journal that this account may read. An application creates one when it first uses Akka.Persistence.'),
    'A count is missing if it takes more than two seconds.'));
}

/** @param {string} prefix */
function names(prefix) {
  /** @type {[Pager<Entity>, Pager<Tag>]} */
  const [ids, tags] = [pager(pathOf('ids'), { prefix }), pager(pathOf('tags'))];
  return () => [
    card('Journal', row(h('h3.key', { tabindex: -1 }, text(bucket)),
      h('a', { href: addressOf({ all: '' }) }, 'All events'), h('a', { href: '#journals' }, 'All journals'))),
    h('div.halves.top', {},
      card('Persistence ids',
        form(values => location.hash = addressOf(values), {}, input('Id begins with', 'prefix', { value: prefix }), h('button', {}, 'Search')),
        ids.render(
          all => grid('Ids and their sequence numbers', ['Id', '>Highest', '>Deleted to'], all.map(one =>
            [[link('id', one.id), one.purging && badge('warn', 'being purged')], one.highest, one.deleted_to])),
          quiet('There are no ids.'), 'Ids that have only snapshots come last.')),
      card('Tags',
        form(values => location.hash = addressOf(values), {}, input('Tag', 'tag', { required: true }), h('button', {}, 'Open')),
        tags.render(
          all => grid('Tags and their offsets', ['Tag', '>Last offset'], all.map(one => [link('tag', one.tag), one.last_offset])),
          quiet('There are no tags.'), 'Only each page is sorted.'))),
  ];
}

/** @param {string | undefined} id @param {string | undefined} tag */
function events(id, tag) {
  const query = { id, tag, max_bytes: PAYLOAD_BYTES };
  /** @type {[Pager<Entry>, Pager<Entry> | null]} */
  const [list, snapshots] = [pager(pathOf('events'), query), id ? pager(pathOf('snapshots'), query) : null];
  const toggle = () => {
    followed = followed ? null : { query, rows: [], problem: '', isReading: false };
    follow();
  };
  return () => [
    card(id ? 'Persistence id' : tag ? 'Tag' : 'Journal',
      row(h('h3.key', { tabindex: -1 }, text(id ?? tag ?? bucket)), h('a', { href: addressOf({}) }, 'Ids and tags'))),
    card('Events', row(button('Follow', toggle, { 'aria-pressed': String(followed !== null) })), followed
      ? [followed.problem && callout('bad', followed.problem), quiet(`The last ${FOLLOWED} events, newest first.`),
        followed.rows.length > 0 && entries('New events', followed.rows)]
      : list.render(rows => entries('Stored events', rows), quiet('There are no events.'), 'Oldest first.')),
    snapshots && card('Snapshots', snapshots.render(rows => entries('Stored snapshots', rows), quiet('There are no snapshots.'), 'Oldest first.')),
  ];
}

/** Reads the events after the newest one shown, or skips to the last ones if there are too many. */
async function follow() {
  const [mine, path] = [followed, pathOf('events')];
  if (!mine || mine.isReading) return;
  mine.isReading = true;
  /** @param {Query} start @returns {Promise<{ items: Entry[], next: string | null }>} */
  const read = start => get(path, { ...mine.query, ...start, limit: FOLLOWED });
  try {
    const newest = mine.rows.at(0);
    const page = newest && await read({ after: newest.offset ?? newest.sequence });
    mine.rows = page && page.items.length < FOLLOWED ? [...page.items.reverse(), ...mine.rows].slice(0, FOLLOWED)
      : (await read({ last: FOLLOWED })).items.reverse();
    mine.problem = '';
  } catch (failure) {
    mine.problem = messageOf(failure);
  }
  mine.isReading = false;
  redraw();
}

/** @param {string} label @param {Entry[]} all */
function entries(label, all) {
  const isIndex = all[0].offset !== null;
  return h('div.attributes.items', {}, records(label, [...isIndex ? ['Offset', 'Id'] : [], 'Number', 'Details', 'Payload'], all.map(one => [
    ...isIndex ? [one.offset, link('id', one.id)] : [], one.sequence,
    h('div.stack.tight', {},
      `${one.time.slice(0, 23).replace('T', ' ')} UTC`, one.manifest && text(one.manifest), one.tags.length > 0 && row(one.tags.map(tag => link('tag', tag))),
      h('small', {}, `serializer ${one.serializer ?? 'unknown'} · ${size(one.bytes)}${one.cut ? ', cut' : ''}`)),
    block(one.shown ??= bytesOf(one), 'Payload'),
  ]), ['Details', 'Payload']));
}

/** @param {Entry} entry */
const bytesOf = ({ format, payload }) => format === 'base64' ? fromBase64(payload) : fromText(format === 'json' ? indented(payload) : payload);

/** Indents valid JSON by its tokens, because parsing it would round large numbers. @param {string} json */
function indented(json) {
  let depth = 0;
  const line = (change = 0) => `\n${'  '.repeat(depth += change)}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\}|\[\]|[{}[\],: ]/g, token => token.length > 1 ? token
    : '{['.includes(token) ? token + line(1) : '}]'.includes(token) ? line(-1) + token : token === ',' ? token + line() : token === ':' ? ': ' : '');
}
