// The components that the views share.

import { h, textOf } from './dom.js';

/** @type {Record<NodeState, Tone>} */
const TONES = {
  'up': 'good', 'not answering': 'warn', 'unreachable': 'bad', 'stopped': 'bad', 'frozen': 'note', 'split off': 'warn', 'cut off': 'warn',
};

/** @param {string} title @param {string} lead */
export const heading = (title, lead) => h('div.heading', {}, h('h1', { tabindex: -1 }, title), quiet(lead));

/** @param {string} title @param {...Child} content */
export const card = (title, ...content) => h('section.card', { 'aria-label': title, tabindex: -1 }, h('h2', {}, title), content);

/** @param {...Child} content */
export const quiet = (...content) => h('p.quiet', {}, content);

/** @param {...Child} content */
export const row = (...content) => h('div.row', {}, content);

/** @param {Tone} tone @param {string} text */
export const badge = (tone, text) => h(`span.badge.${tone}`, {}, text);

/** @param {Tone} tone @param {...Child} content */
export const callout = (tone, ...content) => h(`p.callout.${tone}`, {}, content);

/** @param {Member} member */
export const nodeName = member => h('span.node', { '--colour': member.colour }, member.name);

/** @param {Member} member */
export const nodeState = member => badge(
  member.state === 'up' && member.slow ? 'warn' : TONES[member.state],
  [member.state, member.slow && 'slow', member.status !== 'valid' && member.status].filter(Boolean).join(', '));

/** A decorative bar. The caller shows the value as text next to it. @param {number} part @param {string} [colour] */
export const bar = (part, colour) => h('span.bar', { '--part': part.toFixed(3), '--colour': colour });

/** @param {string} text @param {Handler} onclick @param {Attributes} [more] */
export const button = (text, onclick, more) => h('button', { type: 'button', onclick, ...more }, text);

/** @param {string} label @param {Child} control */
export const field = (label, control) => h('label.field', {}, h('span', {}, label), control);

/** @param {string} label @param {string} name @param {Attributes} [more] */
export const input = (label, name, more) => field(label, h('input', { name, autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', ...more }));

/** @param {Child} label @param {string} name @param {Attributes} [more] */
export const checkbox = (label, name, more) => h('label.check', {}, h('input', { type: 'checkbox', name, ...more }), label);

/** @param {string} label @param {string} name @param {string[][]} choices Value and text of each. @param {string} [chosen] @param {Attributes} [more] */
export const select = (label, name, choices, chosen, more) =>
  field(label, h('select', { name, ...more }, choices.map(([value, text]) => h('option', { key: value, value, selected: value === chosen }, text ?? value))));

/** @param {[string, Child][]} pairs */
export const facts = pairs => h('dl.facts', {}, pairs.map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value))));

/** @param {(values: Record<string, string>) => unknown} submit @param {Attributes} attributes @param {...Child} content */
export function form(submit, attributes, ...content) {
  /** @type {Handler} */
  const onsubmit = event => {
    event.preventDefault();
    const data = new FormData(/** @type {HTMLFormElement} */ (event.target), /** @type {SubmitEvent} */ (event).submitter);
    submit(Object.fromEntries([...data].map(([name, value]) => [name, String(value)])));
  };
  return h('form', { class: 'row', ...attributes, onsubmit }, content);
}

/** Uses only the start of the first cell, so that expanding a long text keeps its row. @param {Child} cell */
const rowKey = cell => textOf(cell).slice(0, 256);

/**
 * @param {string} label @param {string[]} columns A leading > right-aligns the column. @param {Child[][]} rows
 * @param {string[]} [wide] See `records`.
 */
export function table(label, columns, rows, wide = []) {
  const sides = columns.map(column => column.startsWith('>') && 'right');
  const titles = columns.map(column => column.replace('>', ''));
  const cell = (/** @type {number} */ place) => ({ class: sides[place], 'data-title': titles[place], 'data-wide': wide.includes(titles[place]) });
  return h('div.scroll', { tabindex: 0, role: 'group', 'aria-label': label }, h('table', {},
    h('thead', {}, h('tr', {}, titles.map((title, place) => h('th', { scope: 'col', class: sides[place] }, title)))),
    h('tbody', {}, rows.map(([first, ...cells]) =>
      h('tr', { key: rowKey(first) }, h('th', { scope: 'row', ...cell(0) }, first), cells.map((content, place) => h('td', cell(place + 1), content)))))));
}

/**
 * A table that is too wide for a phone. There, each row becomes a block of labelled values.
 * @param {string} label @param {string[]} columns @param {Child[][]} rows
 * @param {string[]} [wide] The titles of the columns that get the full width of that block.
 */
export const records = (label, columns, rows, wide) => h('div.records', {}, table(label, columns, rows, wide));

/** @param {Member} member */
export const pageOf = member => member.http && h('a', { href: `${location.protocol}//${member.http}/page/` }, `Web UI of ${member.name}`);
