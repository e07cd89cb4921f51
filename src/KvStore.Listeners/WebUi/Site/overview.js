// The Overview view: the health and traffic of the cluster at a glance.

import { chart } from './chart.js';
import { coverage } from './cluster.js';
import { h } from './dom.js';
import { eventsCard, trafficOf } from './history.js';
import { bar, card, nodeName, nodeState, quiet, table } from './parts.js';
import { problemsOf, verdictOf } from './problems.js';
import { sitesCard } from './sites.js';
import { count, duration, number, size, sum } from './words.js';

/** @type {View} */
export const overview = {
  title: 'Overview',
  render: cluster => [
    verdict(cluster),
    tiles(cluster),
    sitesCard(cluster),
    h('div.halves', {},
      chart('Requests per second', [{ name: 'answered', of: 'rate', colour: 'var(--accent)' }, { name: 'failed', of: 'failed', colour: 'var(--bad)' }], number),
      chart('Latency', [{ name: 'median', of: 'median', colour: '#1fa58c' }, { name: '99th percentile', of: 'slow', colour: '#9775ee' }], duration)),
    card('Nodes', table('Node statistics', ['Node', 'State', 'Address', '>Requests/s', '>99th', '>Keys, items, events', '>Data', '>Hints for it', '>Disk free'],
      cluster.members.map(nodeRow))),
    eventsCard(),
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
      cluster.backups.filter(backup => !backup.stalled).map(backup => h('p', {}, backup.summary)),
      problems.length > 0 && h('ul', {}, problems.map(problem => h(`li.${problem.tone}`, {}, h('b', {}, problem.what), ' ', problem.advice)))));
}

/** @param {Cluster} cluster */
function tiles(cluster) {
  const { ring, members } = cluster;
  const up = members.filter(member => member.state === 'up').length;
  const { short, few } = coverage(cluster);
  const disks = members.flatMap(member => member.report?.disk ?? []);
  const hints = sum(members.map(member => member.owed));
  return h('dl.tiles', {},
    tile('Nodes up', `${up} of ${members.length}`, `N=${ring.quorum.n}, R=${ring.quorum.r}, W=${ring.quorum.w}`, up < members.length && 'warn'),
    tile('Partitions at risk', number(short), `of ${number(ring.owners.length)} lack a copy`, few > 0 ? 'bad' : short > 0 && 'warn'),
    tile('Hints', number(hints), 'awaiting delivery', hints > 0 && 'note'),
    tile('Moving', number(ring.moves.length), 'partitions to go', ring.changing && 'note'),
    tile('Data', size(sum(disks.map(disk => disk.bytes))), `on ${count(disks.length, 'node')}`, false));
}

/** @param {string} name @param {string} value @param {string} remark @param {Tone | false} tone */
const tile = (name, value, remark, tone) => h('div', { class: tone }, h('dt', {}, name), h('dd', {}, h('b', {}, value), ' ', remark));

/** @param {Member} member @returns {Child[]} */
function nodeRow(member) {
  const disk = member.report?.disk;
  const { rate, slow } = trafficOf([member]);
  return [
    h('a', { href: `#ring?node=${member.id}` }, nodeName(member)), nodeState(member), member.address,
    ...disk ? [number(rate), duration(slow), number(disk.keys), size(disk.bytes)] : ['–', '–', '–', '–'],
    number(member.owed), disk?.total ? [size(disk.free), bar(disk.free / disk.total)] : '–',
  ];
}
