// Shows and edits the items of a hash, list, set, sorted set or stream, a page at a time.

import { mayWrite } from './account.js';
import { act, ask } from './actions.js';
import { bucketPath, send } from './api.js';
import { h } from './dom.js';
import { badge, button, input, quiet, row, select, table } from './parts.js';
import { block, editable, formats, fromBase64, fromText, fromTyped, inline, textField, toBase64, toHex } from './stored.js';
import { capital, count, instant, secondsUntil } from './words.js';

/** @typedef {'field' | 'member' | 'value' | 'id' | 'index'} Part */
/** @typedef {string | { base64: string }} Sent */
/** @typedef {Partial<Record<Part, Sent>> & { score?: number | string, fields?: { field: Sent, value: Sent }[] }} SentItem */
/** @typedef {{ parts: Bytes[], score?: number | string, fields?: Bytes[][] }} Item */

/**
 * The object types. The first part identifies an item for removal.
 * @type {Record<string, { name: string, route: string, item: string, items?: string, parts: Part[] }>}
 */
export const KINDS = {
  hash: { name: 'hash', route: 'hashes', item: 'field', parts: ['field', 'value'] },
  list: { name: 'list', route: 'lists', item: 'element', parts: ['value'] },
  set: { name: 'set', route: 'sets', item: 'member', parts: ['member'] },
  zset: { name: 'sorted set', route: 'sorted-sets', item: 'member', parts: ['member'] },
  stream: { name: 'stream', route: 'streams', item: 'entry', items: 'entries', parts: ['id'] },
  array: { name: 'array', route: 'objects', item: 'element', parts: ['index', 'value'] },
};
const PAGE = 20, SHORT = 100, FIELDS = 50;

export class Items {
  /** @type {{ size: number, expires: string | null, items: Item[], next: string | null }} */
  #page = { size: 0, expires: null, items: [], next: null };
  /** The cursor and offset of each page up to the current one. @type {{ after?: string, skipped: number }[]} */
  #trail = [{ skipped: 0 }];

  /** @param {KeyName} key @param {string} type @param {() => Promise<unknown>} changed */
  constructor(key, type, changed) {
    this.key = key;
    this.type = type;
    this.kind = KINDS[type];
    this.changed = changed;
  }

  /**
   * Reads a page. Lists are paged by index, because their elements are also written by index. A stream starts with its newest entry.
   * @returns {Promise<undefined>}
   */
  async read(trail = this.#trail) {
    const [{ after, skipped }, shown] = [trail[trail.length - 1], this.#trail];
    const position = this.type === 'list' ? { from: skipped } : { after, reverse: this.type === 'stream' ? 'true' : undefined };
    const page = await (await this.#send('GET', { limit: PAGE, ...position })).json();
    if (shown !== this.#trail) return;
    if (page.items.length === 0 && trail.length > 1) return this.read(trail.slice(0, 1));
    const items = /** @type {SentItem[]} */ (page.items).map(item => ({
      score: item.score,
      parts: this.kind.parts.map(part => bytesOf(item[part] ?? '')),
      fields: item.fields?.map(({ field, value }) => [bytesOf(field), bytesOf(value)]),
    }));
    [this.#page, this.#trail] = [{ ...page, items }, trail];
  }

  /** @param {Child} more Additional buttons. */
  render(more) {
    const [{ size, expires, items, next }, { kind, type }, trail] = [this.#page, this, this.#trail];
    const { skipped } = trail[trail.length - 1];
    // The HTTP API only reads the elements of an array.
    const mayEdit = mayWrite() && type !== 'array';
    const names = type === 'stream' ? ['ID', 'Fields'] : kind.parts.map(capital);
    const columns = [...type === 'list' ? ['Index'] : [], ...names, ...type === 'zset' ? ['>Score'] : [], ...mayEdit ? ['>Change'] : []];
    return [
      row(badge('note', kind.name), quiet(count(size, kind.item, kind.items), expires && `, expires ${instant(expires)}`)),
      h('div.items', {}, table('Items', columns, items.map((item, place) => [
        ...type === 'list' ? [skipped + place] : [],
        ...item.parts.map(cell),
        ...item.fields ? [fieldList(item.fields)] : [],
        ...type === 'zset' ? [item.score] : [],
        ...mayEdit ? [this.#changesOf(item, skipped + place)] : [],
      ]))),
      (next !== null || trail.length > 1) && row(
        button('Previous', () => act(() => this.read(trail.slice(0, -1))), { disabled: trail.length === 1 }),
        button('Next', () => act(() => this.read([...trail, { after: next ?? '', skipped: skipped + items.length }])), { disabled: next === null })),
      mayWrite() && row(
        mayEdit && button(`Add ${kind.item}`, () => act(() => this.add()), { class: 'primary' }), button('Time to live', () => act(() => this.#expire())), more),
    ];
  }

  /** @param {Item} item @param {number} index */
  #changesOf(item, index) {
    const isEditable = this.type !== 'set' && this.type !== 'stream';
    return [isEditable && button('Edit', () => act(() => this.#edit(item, index))), ' ', button('Remove', () => act(() => this.#remove(item)))];
  }

  async add() {
    const { kind, type } = this;
    /** @type {Part[]} */
    const asked = type === 'stream' ? ['field', 'value'] : kind.parts;
    /** @param {Record<string, string>} typed */
    const save = typed => {
      const parts = asked.map(part => fromTyped(typed[part], typed.format));
      if (type === 'stream') return this.#send('POST', { field: parts[0] }, { body: parts[1] });
      return type === 'list' ? this.#send('POST', { push: typed.push }, { body: parts[0] }) : this.#put({ parts, score: typed.score });
    };
    const isSaved = await ask({ title: `Add to the ${kind.name}`, verb: 'Add', save, content: [
      asked.map(part => part === 'value' ? textField('Value', part, '') : input(capital(part), part, { dir: 'auto' })),
      row(formats('text'), type === 'zset' && scoreField(0), type === 'list' && select('As', 'push', [['last', 'the last'], ['first', 'the first']])),
      type === 'hash' && quiet('A field of the same name is replaced.'),
    ] });
    if (isSaved) return this.#done('added');
  }

  /** @param {Item} item @param {number} index */
  async #edit({ parts, score }, index) {
    const value = parts[parts.length - 1];
    const text = editable(value);
    /** @param {Record<string, string>} typed */
    const save = async typed => {
      if (score !== undefined) return this.#put({ parts, score: typed.score });
      const body = fromTyped(typed.value, typed.format);
      if (this.type !== 'list') return this.#put({ parts: [parts[0], body] });
      const now = new Uint8Array(await (await this.#send('GET', { index })).arrayBuffer());
      if (toHex(now) !== toHex(value)) throw new Error('Another element is at this index now. Nothing was changed. Look at the list again.');
      return this.#send('PUT', { index }, { body });
    };
    const isSaved = await ask({ title: `Edit the ${this.kind.item}`, verb: 'Save', save, content: [
      h('p', {}, this.type === 'list' ? `At index ${index}` : inline(parts[0])),
      score !== undefined ? scoreField(score) : [textField('Value', 'value', text ?? toHex(value, ' ')), formats(text === null ? 'hex' : 'text')],
    ] });
    if (isSaved) return this.#done('written');
  }

  /** @param {Item} item */
  async #remove({ parts: [name] }) {
    const isList = this.type === 'list';
    const content = [h('p', {}, inline(name)), isList && quiet('If several elements are equal, the first one is removed.')];
    if (!await ask({ title: `Remove this ${this.kind.item}?`, verb: 'Remove', isRisky: true, content })) return;
    await this.#send('DELETE', { [this.kind.parts[0]]: name, count: isList ? 1 : undefined });
    return this.#done('removed');
  }

  async #expire() {
    const value = secondsUntil(this.#page.expires ? Date.parse(this.#page.expires) : Infinity);
    const content = input('Seconds until the key is deleted', 'ttl', { type: 'number', min: 1, value, placeholder: 'never' });
    const typed = await ask({ title: 'Time to live', verb: 'Save', content });
    if (!typed) return;
    await send('PATCH', `${bucketPath(this.key.bucket)}/objects`, { hex: this.key.hex, ttl: typed.ttl || 'none' });
    await this.changed();
    return typed.ttl ? 'The time to live was set.' : 'The time to live was removed.';
  }

  /** Writes an item. A score that is not a finite number is sent as text, for the node to validate. @param {Item} item */
  #put({ parts, score }) {
    const item = Object.fromEntries(this.kind.parts.map((part, place) => [part, { base64: toBase64(parts[place]) }]));
    const body = JSON.stringify({ items: [{ ...item, score: Number.isFinite(Number(score)) ? Number(score) : score }] });
    return this.#send('POST', {}, { body, headers: { 'Content-Type': 'application/json' } });
  }

  /** @param {string} method @param {Query} query @param {import('./api.js').Terms} [terms] */
  #send(method, query, terms) {
    return send(method, `${bucketPath(this.key.bucket)}/${this.kind.route}`, { hex: this.key.hex, ...query }, terms);
  }

  /** @param {string} what */
  async #done(what) {
    await this.changed();
    return `The ${this.kind.item} was ${what}.`;
  }
}

/** @param {Bytes} bytes */
const cell = bytes => bytes.length > SHORT ? block(bytes, 'A long text') : inline(bytes);

/** @param {Bytes[][]} fields */
const fieldList = fields => h('div.stack.tight', {},
  fields.slice(0, FIELDS).map(([name, value]) => h('div', {}, inline(name), ' ', cell(value))),
  fields.length > FIELDS && quiet(`and ${count(fields.length - FIELDS, 'more field')}`));

/** @param {Sent} sent */
const bytesOf = sent => typeof sent === 'string' ? fromText(sent) : fromBase64(sent.base64);

/** @param {number | string} value */
const scoreField = value => input('Score', 'score', { required: true, pattern: '\\S+', value });
