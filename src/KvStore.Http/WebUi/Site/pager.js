// The paging that the Tables and Journals views share.

import { messageOf } from './api.js';
import { redraw } from './dom.js';
import { button, callout, quiet, row } from './parts.js';

/** A list that is read a page at a time. @template T */
export class Pager {
  /** Null until the first page has arrived. @type {T[] | null} */
  rows = null;
  problem = '';
  /** @type {string | null} */
  #next = null;
  /** The cursor of each page up to the current one. */
  #trail = [''];
  #isReading = false;
  #fetch;

  /** @param {(after: string) => Promise<{ rows: T[], next: string | null }>} fetch */
  constructor(fetch) {
    this.#fetch = fetch;
    this.read();
  }

  async read(trail = this.#trail) {
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      const { rows, next } = await this.#fetch(trail[trail.length - 1]);
      // A full page has a cursor even if nothing follows it.
      if (rows.length === 0 && trail.length > this.#trail.length) this.#next = null;
      else [this.rows, this.#next, this.#trail] = [rows, next, trail];
      this.problem = '';
    } catch (failure) {
      this.problem = messageOf(failure);
    }
    this.#isReading = false;
    redraw();
  }

  /** @param {(rows: T[]) => Child} content @param {Child} empty @param {string} remark */
  render(content, empty, remark) {
    const [trail, next] = [this.#trail, this.#next];
    return [
      this.problem && callout('bad', this.problem),
      !this.rows ? !this.problem && quiet('Loading…') : this.rows.length > 0 ? content(this.rows) : empty,
      row(
        (next !== null || trail.length > 1) && [
          button('Previous', () => this.read(trail.slice(0, -1)), { disabled: trail.length === 1 }),
          button('Next', () => this.read([...trail, next ?? '']), { disabled: next === null })],
        button('Reload', () => this.read()), Boolean(this.rows?.length) && quiet(remark)),
    ];
  }
}
