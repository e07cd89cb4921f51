// The Ring view: partition ownership, and the details of one node.

import { focus, memberOf, nameOf } from './cluster.js';
import { h } from './dom.js';
import { badge, bar, card, facts, heading, nodeName, nodeState, pageOf, quiet, row, table } from './parts.js';
import { flowsOf, ringPicture, SPOKES } from './ring-picture.js';
import { capital, count, duration, number, percent, size, sum } from './words.js';

/** @type {View} */
export const ring = {
  title: 'Ring',
  enter(_, address) {
    focus.id = address.get('node') ?? '';
  },
  render(cluster) {
    const chosen = focus.id ? memberOf(cluster, focus.id) : undefined;
    return [
      heading('The ring', `A key's hash puts it into one of ${number(cluster.ring.owners.length)} partitions. `
        + `Each partition has ${count(cluster.ring.quorum.n, 'primary', 'primaries')}. Point at a node to see its share.`),
      h('div.halves.top', {},
        card('Partition ownership',
          ringPicture(cluster, { chosen, choose: member => focus.id = member.id }),
          h('div.row.choices', {}, choice('', 'All', !chosen), cluster.members.map(member => choice(member.id, nodeName(member), member === chosen))),
          quiet('Each spoke is a partition, in the colours of its primaries. An outer mark is a pending transfer. A red dashed line is a broken link. ',
            cluster.ring.owners.length > SPOKES && `${SPOKES} of the partitions are drawn, and all those of a node that you choose.`)),
        h('div.stack', {}, cluster.ring.changing && card('Transfers', progress(cluster)), details(cluster, chosen ?? cluster.self))),
    ];
  },
};

/** @param {Cluster} cluster */
export function progress(cluster) {
  const { moved, moves, members } = cluster.ring;
  const all = moved + moves.length;
  const name = (/** @type {number} */ place) => nameOf(cluster, members[place].id);
  return h('div.stack.tight.progress', {},
    h('p', {}, `${number(moved)} of ${count(all, 'partition')} moved.`),
    bar(moved / (all || 1)),
    pace(cluster),
    flowsOf(cluster.ring).slice(0, 8).map(flow => quiet(`${count(flow.partitions, 'partition')} to go from ${name(flow.from)} to ${name(flow.to)}`)));
}

/** Small partitions move without an image, so a change may have no bytes. @param {Cluster} cluster */
function pace(cluster) {
  const received = cluster.members.flatMap(member => member.report?.received ?? []);
  const bytes = sum(received.map(node => node.bytes));
  const sentences = [];
  if (bytes > 0) sentences.push(`${size(bytes)} transferred, at ${size(sum(received.map(node => node.rate)))}/s.`);
  if (cluster.remainingSeconds) sentences.push(`About ${duration(cluster.remainingSeconds * 1e6)} left.`);
  return sentences.length > 0 && h('p', {}, sentences.join(' '));
}

/** @param {string} id @param {Child} text @param {boolean} isChosen */
const choice = (id, text, isChosen) => h('button', { type: 'button', 'aria-pressed': String(isChosen), onclick: () => focus.id = id }, text);

/** @param {Cluster} cluster @param {Member} member */
function details(cluster, member) {
  const { report } = member;
  const heard = new Map(report?.heartbeats.map(beat => [beat.node, beat]));
  const others = cluster.members.filter(other => other !== member);
  return [
    card(capital(member.name),
      row(nodeState(member), member === cluster.self ? quiet('It serves this page.') : pageOf(member)),
      facts([
        ['Share', `${count(member.share, 'partition')}, ${percent(member.share / cluster.ring.owners.length)}`],
        ['Holds', report ? count(report.disk.keys, 'key, item or event', 'keys, items and events') : '–'],
        ['Storage', report ? `${size(report.disk.bytes)}, with write buffers` : '–'],
        ['Heartbeat', heard.get(member.id)?.count ?? '–'],
        ['Address', member.address],
        [cluster.sites ? 'Site' : 'Rack', member.rack || 'none'],
        ['Running for', report ? `${duration(report.milliseconds * 1000)}, start ${report.start}` : '–'],
      ]),
      quiet('Id ', h('code', {}, member.id))),
    others.length > 0 && card('Its view of the other nodes', !report ? quiet('There is no report from this node.') : [
      table('Peers', ['Node', 'Status', '>Heartbeat', '>Suspicion', '>Hints'], others.map(other => {
        const beat = heard.get(other.id);
        return [
          nodeName(other), report.unreachable.includes(other.id) ? badge('bad', 'unreachable') : badge('good', 'reachable'),
          beat?.count ?? '–', beat ? (beat.suspicion / 100).toFixed(1) : '–', number(report.healing.hints.find(kept => kept.node === other.id)?.count ?? 0),
        ];
      })),
      quiet('Each node increments its heartbeat counter, and gossip spreads it. Suspicion (phi) grows while a counter does not advance. '
        + 'At 8, or when the link breaks, the node is unreachable.'),
    ]),
  ];
}
