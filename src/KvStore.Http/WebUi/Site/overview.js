// The Overview view: the health and traffic of the cluster at a glance.

import { backupsCard } from './backups.js';
import { charts } from './charts.js';
import { coverage } from './cluster.js';
import { dataSize, expireDataSize, refreshDataSize } from './data-size.js';
import { h } from './dom.js';
import { eventsCard } from './events.js';
import { loadOf } from './history.js';
import { bar, card, nodeName, nodeState, quiet, records } from './parts.js';
import { problemsOf, verdictOf } from './problems.js';
import { sitesCard } from './sites.js';
import { duration, number, percent, size, sum } from './words.js';

const COLUMNS = ['Node', 'State', 'Address', '>Requests/s', '>99th', '>CPU', '>Memory', '>Keys, items, events', '>Storage', '>Hints for it', '>Disk free'];

let isLive = false;

/** @type {View} */
export const overview = {
  title: 'Overview',
  enter(_, address) {
    isLive = address.has('live');
    expireDataSize();
  },
  refresh: refreshDataSize,
  render: cluster => [
    verdict(cluster),
    tiles(cluster),
    sitesCard(cluster),
    charts(cluster, isLive),
    card('Nodes', records('Node statistics', COLUMNS, cluster.members.map(nodeRow)),
      quiet('CPU is the share of the cores that a node may use. Storage is its data files and write buffers, which take a few MiB even without data.')),
    backupsCard(cluster),
    eventsCard(cluster),
  ],
};

/** @param {Cluster} cluster */
function verdict(cluster) {
  const problems = problemsOf(cluster);
  const { tone, text } = verdictOf(problems);
  return h(`section.verdict.${tone}`, { 'aria-label': 'Verdict' },
    h('svg', { viewBox: '0 0 24 24', 'aria-hidden': 'true' }, h('path', { d: tone === 'good' ? 'm7.5 12.5 3 3 6-6.5' : 'M12 7v6m0 4v.01' })),
    h('div.stack.tight', {},
      h('h1', { tabindex: -1 }, text),
      tone === 'good' && quiet('Every node is up, and every copy can be reached.'),
      h('p', {}, cluster.safety.summary),
      problems.length > 0 && h('ul', {}, problems.map(problem => h(`li.${problem.tone}`, {}, h('b', {}, problem.what), ' ', problem.advice)))));
}

/** @param {Cluster} cluster */
function tiles(cluster) {
  const { ring, members } = cluster;
  const up = members.filter(member => member.state === 'up').length;
  const { short, few } = coverage(cluster);
  const hints = sum(members.map(member => member.owed));
  return h('dl.tiles', {},
    tile('Nodes up', `${up} of ${members.length}`, `N=${ring.quorum.n}, R=${ring.quorum.r}, W=${ring.quorum.w}`, up < members.length && 'warn'),
    tile('Partitions at risk', number(short), `of ${number(ring.owners.length)} lack a copy`, few > 0 ? 'bad' : short > 0 && 'warn'),
    tile('Hints', number(hints), 'awaiting delivery', hints > 0 && 'note'),
    tile('Moving', number(ring.moves.length), 'partitions to go', ring.changing && 'note'),
    tile('Data', ...dataSize(), false));
}

/** @param {string} name @param {string} value @param {string} remark @param {Tone | false} tone */
const tile = (name, value, remark, tone) => h('div', { class: tone }, h('dt', {}, name), h('dd', {}, h('b', {}, value), ' ', remark));

/** @param {Member} member @returns {Child[]} */
function nodeRow(member) {
  const disk = member.report?.disk;
  const process = member.report?.process;
  const { nodes, rate, slow, cpu } = loadOf([member]);
  const hasRates = nodes > 0;
  return [
    h('a', { href: `#ring?node=${member.id}` }, nodeName(member)), nodeState(member), member.address,
    hasRates ? number(rate) : '–', duration(slow), hasRates && process ? percent(cpu) : '–', process ? size(process.memoryBytes) : '–',
    ...disk ? [number(disk.keys), size(disk.bytes)] : ['–', '–'],
    number(member.owed), disk?.total ? [size(disk.free), bar(disk.free / disk.total)] : '–',
  ];
}
