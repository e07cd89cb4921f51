// Converts and displays stored data, which can be any bytes. It is rendered as text that cannot hide, reorder or cover the
// surrounding content.

import { h } from './dom.js';
import { button, field, select } from './parts.js';
import { size } from './words.js';

const FIRST_CHARACTERS = 2000;
const UNSEEN = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}\u200b\u2060\ufeff]/gu;
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** @type {WeakMap<Bytes, { text: string, whole: Sketch[] | null }>} */
const blocks = new WeakMap();

/** @param {string} text */
export const fromText = text => new TextEncoder().encode(text);

/** @param {string} text */
export const fromBase64 = text => Uint8Array.from(atob(text), character => character.charCodeAt(0));

/** @param {Bytes} bytes */
export const toBase64 = bytes => btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(''));

/** @param {Bytes} bytes */
export const toHex = (bytes, between = '') => Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join(between);

/** @param {string} text */
export function fromHex(text) {
  const digits = text.replace(/\s/g, '');
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) throw new Error('That is not hexadecimal. Nothing was changed. Use pairs of 0-9 and a-f.');
  return Uint8Array.from(digits.match(/../g) ?? [], pair => parseInt(pair, 16));
}

/** Decodes UTF-8. Returns null if the bytes are invalid. @param {Bytes} bytes */
export function toText(bytes) {
  try {
    return decoder.decode(bytes);
  } catch {
    return null;
  }
}

/** Returns the text to edit, or null if a text field would change or hide some bytes. @param {Bytes} bytes */
export function editable(bytes, kept = '\n\t') {
  const text = toText(bytes);
  return text !== null && visible(text, kept) === text ? text : null;
}

/** @param {string} text @param {string} kept The control characters that are not escaped. */
function visible(text, kept) {
  return text.replace(UNSEEN, character => {
    const code = character.charCodeAt(0);
    if (kept.includes(character)) return character;
    return code < 0x100 ? `‹${code.toString(16).toUpperCase().padStart(2, '0')}›` : `‹U+${code.toString(16).toUpperCase().padStart(4, '0')}›`;
  });
}

/** Renders a key or a short value inline. @param {Bytes} bytes */
export function inline(bytes, most = 200) {
  const text = toText(bytes) ?? `0x${toHex(bytes.subarray(0, most))}`;
  return h('bdi.stored', {}, visible(text.slice(0, most), ''), text.length > most && '…');
}

/** Renders a value of any length as a block. @param {Bytes} bytes @param {string} label */
export function block(bytes, label) {
  const shown = blocks.get(bytes) ?? { text: visible(toText(bytes) ?? `0x ${toHex(bytes, ' ')}`, '\n\t'), whole: null };
  blocks.set(bytes, shown);
  const isCut = !shown.whole && shown.text.length > FIRST_CHARACTERS;
  return h('div.stack.tight', {},
    h('pre.stored', { tabindex: 0, role: 'group', 'aria-label': label }, isCut ? `${shown.text.slice(0, FIRST_CHARACTERS)}…` : shown.whole ?? shown.text),
    isCut && h('p', {}, button(`Show all ${size(bytes.length)}`, () => shown.whole = pieces(shown.text))));
}

/** Splits text so that the browser lays out only the visible pieces. A whole megabyte would take seconds. @param {string} text */
const pieces = text => (text.match(/[^]{1,4000}(\n|$)|[^]{1,4000}/gu) ?? []).map(piece => h('span', {}, piece));

/** @param {string} label @param {string} name @param {string} text */
export const textField = (label, name, text) => field(label, h('textarea', { name, rows: 5, dir: 'auto', spellcheck: 'false' }, text));

/** @param {string} chosen */
export const formats = chosen => select('Read it as', 'format', [['text'], ['hex', 'hexadecimal']], chosen);

/** @param {string} text @param {string} format One of `formats`. */
export const fromTyped = (text, format) => format === 'hex' ? fromHex(text) : fromText(text);
