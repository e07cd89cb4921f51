// Shows the state of one key on each of its replicas. Inspecting the replicas does not trigger read repair.

import { get, messageOf } from './api.js';
import { isAcross, memberOf, nameOf } from './cluster.js';
import { h, redraw } from './dom.js';
import { KINDS } from './items.js';
import { badge, callout, card, nodeName, quiet } from './parts.js';
import { fromText, inline } from './stored.js';
import { count, instant, size, sum } from './words.js';

/**
 * The polling budget. Each poll transfers every replica's value between nodes, so large values are polled less often. The cells
 * of a large object are not transferred.
 */
export const BYTES_A_SECOND = 200_000;

export class CopyWatch {
  /** @type {Copies | null} */
  found = null;
  #problem = '';
  #due = 0;

  /** @param {KeyName} key */
  constructor(key) {
    this.key = key;
  }

  /** A string that changes whenever the state of the replicas changes. */
  get signature() {
    return [...new Set(this.found?.copies.map(stateOf))].sort().join();
  }

  /** Polls the replicas if a poll is due, and returns whether it did. @param {Cluster} cluster */
  async refresh(cluster, atOnce = false) {
    if (!atOnce && performance.now() < this.#due) return false;
    this.#due = Infinity;
    try {
      [this.found, this.#problem] = [await read(cluster, this.key), ''];
    } catch (problem) {
      [this.found, this.#problem] = [null, messageOf(problem)];
    }
    const bytes = sum(this.found?.copies.flatMap(copy => copy.versions.map(version => version.cells ? 0 : version.bytes)) ?? []);
    this.#due = performance.now() + 1000 * Math.floor(bytes / BYTES_A_SECOND);
    redraw();
    return true;
  }

  /** @param {Cluster} cluster */
  render(cluster) {
    if (!this.found) return card('Copies', this.#problem ? callout('bad', this.#problem) : quiet('Querying the primaries…'));
    const order = (/** @type {Copy} */ copy) => cluster.members.findIndex(member => member.id === copy.node_id);
    const copies = this.found.copies.filter(copy => copy.role !== 'fallback' || copy.versions.length > 0).sort((a, b) => order(a) - order(b));
    const answered = copies.filter(hasAnswered);
    const agree = new Set(answered.map(stateOf)).size === 1;
    return card('Copies',
      h('div.row', { 'aria-live': 'polite' },
        answered.length > 0 && (agree ? badge('good', 'The copies agree') : badge('warn', 'The copies differ')),
        quiet(`Partition ${this.found.partition}. ${answered.length} of ${count(copies.length, 'node')} answered.`)),
      h('ul.abreast', {}, copies.map(copy => shownCopy(cluster, copy))),
      copies.some(copy => dotsOf(copy.clock).length > 0)
        && quiet('A dot identifies one write: the node that accepted it, and a counter. A clock records the writes that a copy has seen.'));
  }
}

/** @param {Copy} copy */
const hasAnswered = copy => copy.answer.includes('found');

/** @param {Version} version */
const hasExpired = version => Date.parse(version.expires ?? '') < Date.now();

/** @param {Copy} copy */
const stateOf = copy => copy.versions.map(version => `${version.dot}${version.hash}${hasExpired(version)}`).join();

/** Parses dots of the form NODE/INCARNATION:COUNTER. @param {string} text */
const dotsOf = text => [...text.matchAll(/([0-9a-f]+)\/([\d.]+):(\d+)/g)];

/** @param {Cluster} cluster @param {KeyName} key @returns {Promise<Copies>} */
async function read(cluster, key) {
  if (cluster.ring.buckets.some(bucket => bucket.name === key.bucket && bucket.strong)) return get('/page/api/accepted', { ...key });
  const across = cluster.members.find(isAcross);
  /** @type {[Promise<Copies>, Promise<Copies> | undefined]} */
  const asked = [get('/v1/explain', { ...key }), across && get(`/page/api/through/${across.label}/v1/explain`, { ...key })];
  const [near, far] = await Promise.all([asked[0], asked[1]?.catch(() => null)]);
  return { ...near, copies: near.copies.map(copy => far?.copies.find(other => other.node_id === copy.node_id && hasAnswered(other)) ?? copy) };
}

/** @param {Cluster} cluster @param {string} text */
function dots(cluster, text) {
  return dotsOf(text).map(([whole, id, , counter]) =>
    [h('span.dot', { '--colour': memberOf(cluster, id)?.colour ?? 'gray', title: whole }, `${nameOf(cluster, id)} · ${counter}`), ' ']);
}

/** @param {Cluster} cluster @param {Copy} copy */
function shownCopy(cluster, copy) {
  const member = memberOf(cluster, copy.node_id);
  return h('li.copy', { '--colour': member?.colour },
    h('h3', {}, member ? nodeName(member) : nameOf(cluster, copy.node_id), ' ',
      h('small', {}, copy.role)),
    copy.versions.length === 0 && h('p', {}, hasAnswered(copy) ? 'No data.' : badge('bad', copy.answer)),
    copy.versions.map(version => h('div.version', {},
      h('p', {}, version.value && !version.type ? inline(fromText(version.value), 80) : h('i', {}, summaryOf(version))),
      version.ballot || version.slot
        ? h('small', {}, `${version.dot}, ${version.ballot ? `ballot ${version.ballot}` : `log at slot ${version.slot}`}`)
        : h('small', {}, 'dot ', dots(cluster, version.dot)),
      version.written && h('small', {}, `written ${instant(version.written)}`),
      version.expires && h('small', {}, `${hasExpired(version) ? 'expired' : 'expires'} ${instant(version.expires)}`))),
    dotsOf(copy.clock).length > 0 && h('small', {}, 'clock ', dots(cluster, copy.clock)));
}

/** @param {Version} version */
function summaryOf({ deleted, type, cells, added, value, bytes }) {
  if (deleted) return 'deleted';
  if (added) return value ? `counter at ${value}` : `part of a counter, ${added} in total`;
  return type ? `${KINDS[type]?.name ?? type}, ${typeof cells === 'number' ? count(cells, 'cell') : size(bytes)}` : size(bytes);
}
