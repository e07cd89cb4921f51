// Reads and writes the value of one key. Writing a string is conditional on the displayed version, so it never overwrites a value
// that the user has not seen.

import { isAdmin, mayWrite } from './account.js';
import { act, ask } from './actions.js';
import { bucketPath, messageOf, send } from './api.js';
import { BYTES_A_SECOND } from './copies.js';
import { h, redraw } from './dom.js';
import { Items, KINDS } from './items.js';
import { button, callout, card, form, input, quiet, row } from './parts.js';
import { block, editable, formats, fromBase64, fromHex, fromText, fromTyped, inline, textField, toHex, toText } from './stored.js';
import { secondsUntil, size, sum } from './words.js';

/** @typedef {{ values: Bytes[], tag: string | null, items?: Items }} Held */
/**
 * An unsaved edit, and the value that it is based on.
 * @typedef {{ text: string, format: string, ttl?: number, base: Held, isOvertaken?: boolean }} Draft
 */

export class ValuePanel {
  /** @type {Held | null} */
  #held = null;
  /** @type {Draft | null} */
  #draft = null;
  #problem = '';
  /**
   * The read in flight. Reads are sequential, so that an old response never replaces a newer one.
   * @type {Promise<void> | null}
   */
  #reading = null;
  /** The signature of the copies when the last read began. @type {string | null} */
  #readAt = null;
  /** The time of the next read, and the value's expiry, for an account that may not inspect the copies. */
  #polled = { due: 0, expires: Infinity };

  /** @param {import('./copies.js').CopyWatch} copies @param {(exists: boolean) => unknown} changed */
  constructor(copies, changed) {
    this.copies = copies;
    this.key = copies.key;
    this.changed = changed;
    this.path = `${bucketPath(this.key.bucket)}/keys`;
  }

  /**
   * Polls the replicas first, because a read would repair them. Reads the value only if they have changed.
   * Only an admin may inspect the replicas, so for other accounts it polls the value.
   * @param {Cluster} cluster
   */
  async refresh(cluster) {
    const isDue = isAdmin() ? await this.copies.refresh(cluster) && this.copies.signature !== this.#readAt : performance.now() >= this.#polled.due;
    if (isDue && !this.#reading) await this.read();
  }

  async read() {
    while (this.#reading) await this.#reading;
    await (this.#reading = this.#readNow().finally(() => this.#reading = null));
  }

  async #readNow() {
    this.#readAt = this.copies.signature;
    try {
      const held = await this.#fetch();
      if (!isAdmin()) await this.#poll(held);
      if (held.tag !== this.#held?.tag || held.values.length !== this.#held.values.length || held.items !== this.#held.items) this.#held = held;
      this.#problem = '';
    } catch (problem) {
      [this.#held, this.#problem] = [null, messageOf(problem)];
    }
    redraw();
  }

  render() {
    return card('Value', h('h3.key', { tabindex: -1 }, inline(fromHex(this.key.hex), 4100)), h('div.stack', {}, this.#content()));
  }

  /** @returns {Promise<Held>} */
  async #fetch() {
    const answer = await send('GET', this.path, { hex: this.key.hex }, { accept: [300, 404, 409] });
    if (answer.status !== 409) return { values: await valuesOf(answer), tag: answer.headers.get('ETag') };
    /** @type {{ type: string, message: string }} */
    const { type, message } = await answer.json();
    if (!KINDS[type]) throw new Error(message);
    const items = this.#held?.items?.type === type ? this.#held.items : this.#items(type);
    await items.read();
    return { values: [], tag: null, items };
  }

  /** @param {Held} held */
  async #poll({ values }) {
    const path = `${bucketPath(this.key.bucket)}/objects`;
    const answer = values.length > 0 && await send('GET', path, { hex: this.key.hex, limit: 0 }, { accept: [404] });
    const expires = answer && (await answer.json()).expires;
    const seconds = Math.floor(sum(values.map(value => value.length)) / BYTES_A_SECOND);
    this.#polled = { due: performance.now() + 1000 * seconds, expires: expires ? Date.parse(expires) : Infinity };
  }

  /** @param {string} type */
  #items(type) {
    return new Items(this.key, type, () => this.#afterChange());
  }

  async #afterChange() {
    await this.read();
    await this.changed(Boolean(this.#held?.items ?? this.#held?.values.length));
  }

  /** @returns {Child} */
  #content() {
    const held = this.#held;
    if (this.#draft && mayWrite()) return this.#editor(this.#draft);
    if (!held) return this.#problem ? [callout('bad', this.#problem), row(button('Try again', () => this.read()))] : quiet('Reading…');
    const [value] = held.values;
    if (held.items) return held.items.render(button('Delete', () => this.#delete(held)));
    if (!value) {
      return [quiet('This key has no value.'), mayWrite() && row(button('New string', () => this.#edit(held, fromText('')), { class: 'primary' }),
        Object.entries(KINDS).filter(([type]) => type !== 'array').map(([type, kind]) => button(`New ${kind.name}`, () => act(() => this.#items(type).add()))))];
    }
    if (held.values.length > 1) return this.#siblings(held);
    return [
      block(value, 'The value'),
      row(mayWrite() && [button('Edit', () => this.#edit(held, value)), button('Delete', () => this.#delete(held))],
        h('a', { href: `${this.path}?hex=${this.key.hex}`, download: 'value' }, `Download ${size(value.length)}`)),
    ];
  }

  /** @param {Held} held */
  #siblings(held) {
    const keep = (/** @type {Bytes} */ value) => act(() => this.#write(held, value, this.#keptTtl()));
    return [
      callout('warn', `This key has ${held.values.length} siblings. None of these writes knew of the others, so all were kept.`),
      h('ul.abreast', {}, held.values.map((value, place) => h('li.stack.tight', {},
        block(value, `Sibling ${place + 1}`), mayWrite() && row(button(`Keep only sibling ${place + 1}`, () => keep(value)))))),
      mayWrite() && row(button('Merge: keep all lines', () => act(() => this.#write(held, allLines(held.values), this.#keptTtl())), { class: 'primary' }),
        button('Merge by hand', () => this.#edit(held, held.values.every(value => toText(value) !== null) ? allLines(held.values) : held.values[0])),
        button('Delete', () => this.#delete(held))),
    ];
  }

  /** @param {Held} base @param {Bytes} value */
  #edit(base, value) {
    const text = editable(value);
    this.#draft = { base, text: text ?? toHex(value, ' '), format: text === null ? 'hex' : 'text', ttl: this.#secondsLeft() };
    requestAnimationFrame(() => document.querySelector('textarea')?.focus());
  }

  /** @param {Draft} draft */
  #editor({ text, format, ttl, base, isOvertaken }) {
    // The time to live keeps running down while the editor is open.
    const ttlOf = (/** @type {string} */ typed) => typed === String(ttl ?? '') ? this.#keptTtl() : Number(typed) || undefined;
    return form(typed => act(() => this.#write(base, fromTyped(typed.value, typed.format), ttlOf(typed.ttl))),
      { class: 'stack' },
      isOvertaken && h('div.stack.tight', {}, callout('warn', base.values.length > 0 ? 'Saving again replaces this newer value:' : 'The value is gone.'),
        base.values.map(value => block(value, 'The newer value'))),
      !isOvertaken && base.values.length > 1 && h('div.stack.tight', {}, callout('warn', 'Saving replaces all these siblings:'),
        h('ul.abreast', {}, base.values.map((value, place) => h('li', {}, block(value, `Sibling ${place + 1}`))))),
      textField('New value', 'value', text),
      row(formats(format), input('Seconds to live', 'ttl', { key: ttl, type: 'number', min: 1, value: ttl, placeholder: 'bucket default' })),
      row(h('button.primary', {}, 'Save'), button('Cancel', () => this.#draft = null)));
  }

  /** Returns the remaining time to live. A write that omits it would clear it. */
  #keptTtl() {
    if (isAdmin() && !this.copies.found) throw new Error('The copies cannot be read, so the time to live is not known. Nothing was changed. Try again.');
    return this.#secondsLeft();
  }

  /** Counter totals have no expiry of their own, and a new value does not inherit the expiry of an expired one. */
  #secondsLeft() {
    if (!this.#held?.values.length) return undefined;
    if (!isAdmin()) return secondsUntil(this.#polled.expires);
    const versions = this.copies.found?.copies.flatMap(copy => copy.versions).filter(version => !version.deleted && !version.added) ?? [];
    return secondsUntil(Math.max(...versions.map(version => version.expires ? Date.parse(version.expires) : Infinity)));
  }

  /** @param {Held} held */
  #delete(held) {
    return act(async () => {
      const content = h('p', {}, inline(fromHex(this.key.hex)), ` is deleted from the bucket ${this.key.bucket}. This cannot be undone.`);
      if (!await ask({ title: 'Delete this key?', verb: 'Delete', isRisky: true, content })) return;
      if (!held.items) return this.#write(held);
      await send('DELETE', `${bucketPath(this.key.bucket)}/objects`, { hex: this.key.hex });
      await this.#afterChange();
      return 'The key was deleted.';
    });
  }

  /** @param {Held} base @param {Bytes} [body] If omitted, the key is deleted. @param {number} [ttl] */
  async #write(base, body, ttl) {
    /** @type {Record<string, string>} */
    const headers = base.values.length > 0 && base.tag ? { 'If-Match': base.tag } : { 'If-None-Match': '*' };
    const answer = await send(body ? 'PUT' : 'DELETE', this.path, { hex: this.key.hex, ttl }, { body, headers, accept: [412] });
    await this.#afterChange();
    if (!answer.ok && this.#draft && this.#held) this.#draft = { ...this.#draft, base: this.#held, ttl: this.#secondsLeft(), isOvertaken: true };
    if (!answer.ok) throw new Error('Another client has written this key since it was loaded. Nothing was changed. Review the new value first.');
    this.#draft = null;
    return body ? 'The value was written.' : 'The key was deleted.';
  }
}

/** @param {Response} answer The response to a read. @returns {Promise<Bytes[]>} */
export async function valuesOf(answer) {
  if (answer.ok) return [new Uint8Array(await answer.arrayBuffer())];
  /** @type {{ siblings?: { base64: string }[] }} */
  const { siblings = [] } = await answer.json();
  return siblings.map(sibling => fromBase64(sibling.base64));
}

/** Merges values: all lines of the first, then the new lines of each other value. @param {Bytes[]} values */
function allLines(values) {
  const all = values.reduce((/** @type {string[]} */ lines, value) => {
    const [text, known] = [toText(value), new Set(lines)];
    if (text === null) throw new Error('A sibling is not text, so it has no lines. Nothing was changed. Keep one, or merge by hand.');
    return lines.concat(text.replace(/\n$/, '').split('\n').filter(line => !known.has(line)));
  }, []);
  return fromText(all.join('\n') + (values.some(value => value.at(-1) === 0x0a) ? '\n' : ''));
}
