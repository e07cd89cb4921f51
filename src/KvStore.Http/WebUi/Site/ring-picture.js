// Draws the ring. Partitions run clockwise from the top, with one band per replica. The nodes are inside, grouped by rack.

import { isAcross } from './cluster.js';
import { h } from './dom.js';

/** @typedef {{ chosen?: Member, choose?: (member: Member) => void, key?: Copies | null }} Options */
/** @typedef {{ member: Member, turn: number, at: number[] }} Seat */

const OUTER = 272, BANDS = 57, MAX_LINKED = 12, MAX_LABELLED = 24, MAX_ARROWS = 40;

/** The maximum number of spokes. More would be thinner than a pixel, and their colours would blend to grey. */
export const SPOKES = 256;

/** @param {Cluster} cluster @param {Options} options */
export function ringPicture({ ring, members }, { chosen, choose, key }) {
  const circle = members.length === 1 ? 0 : members.length <= 6 ? 118 : 158;
  const radius = Math.min(30, 420 / members.length);
  const seats = members.map((member, index) => ({ member, turn: index / members.length, at: point(index / members.length, circle) }));
  const spokes = sampleOf(ring.owners);
  const label = `The ring: ${ring.owners.length} partitions on ${members.length} nodes.${key ? ` The key is in partition ${key.partition}.` : ''}`;
  const pointing = (/** @type {Member} */ member) => choose && (() => choose(member));
  return h('div.picture', { role: 'img', 'aria-label': label },
    // Two layers, so that the bands are not repainted while the arrows are animated.
    h('svg', { viewBox: '-300 -300 600 600', class: chosen && 'faded' }, members.map(member =>
      h('path.share', { d: shareOf(spokes, member), '--colour': member.colour, class: isAway(member) && 'away', onclick: pointing(member) }))),
    h('svg', { viewBox: '-300 -300 600 600' },
      chosen && h('path.share', { d: shareOf(ring.owners, chosen), '--colour': chosen.colour }),
      h('path.moving', { d: marks(ring, true) }),
      h('path.waiting', { d: marks(ring, false) }),
      h('g', {}, racks(seats, circle, radius)),
      h('g', {}, links(seats, chosen)),
      h('g', {}, flowsOf(ring).slice(0, MAX_ARROWS).map(flow => arrow(seats, flow, radius))),
      key && keyMark(ring, seats, key),
      h('g', {}, seats.map(({ member, at }) => h('g.seat', {
        transform: `translate(${at})`, '--colour': member.colour, class: `${isAway(member) ? 'away' : ''} ${member === chosen ? 'chosen' : ''}`,
        onpointerenter: pointing(member),
      },
      h('circle', { r: radius }),
      members.length <= MAX_LABELLED && h('text', { 'font-size': radius * (member.play ? 0.8 : 0.55) }, member.label.slice(0, 4)),
      members.length <= MAX_LINKED && h('text.remark', { y: (radius + 15) * (at[1] < -100 ? -1 : 1) }, remarkOn(member)))))));
}

/** Returns the number of partitions still to be transferred between each pair of nodes. @param {Ring} ring */
export function flowsOf(ring) {
  /** @type {Map<string, { from: number, to: number, partitions: number }>} */
  const flows = new Map();
  for (const move of ring.moves) {
    const givers = move.from.filter(place => !move.to.includes(place));
    move.to.filter(place => !move.from.includes(place)).forEach((to, index) => {
      const from = givers[index] ?? move.from[0];
      flows.set(`${from} ${to}`, { from, to, partitions: 1 + (flows.get(`${from} ${to}`)?.partitions ?? 0) });
    });
  }
  return [...flows.values()].sort((a, b) => a.to - b.to || a.from - b.from);
}

/** @param {Member} member */
const isAway = member => member.state !== 'up' && !isAcross(member);

/** @param {Member} member */
const remarkOn = member => isAway(member) ? member.state : member.status !== 'valid' && member.status;

/** @param {number} turn 0 to 1, clockwise from the top. @param {number} radius */
const point = (turn, radius) => [Math.sin(2 * Math.PI * turn), -Math.cos(2 * Math.PI * turn)].map(part => Math.round(100 * radius * part) / 100);

/**
 * Samples the partitions. Ownership repeats periodically, so a fixed stride could always hit the same nodes. Golden-ratio offsets
 * avoid that.
 * @param {number[][]} owners
 */
function sampleOf(owners) {
  const spokes = Math.min(owners.length, SPOKES);
  return Array.from({ length: spokes }, (_, spoke) => owners[Math.floor((spoke + spoke * 0.618034 % 1) * owners.length / spokes)]);
}

/** @param {number} spoke @param {number} spokes @param {number} inner @param {number} outer */
function cell(spoke, spokes, inner, outer) {
  const half = 0.4 / Math.min(spokes, 2 * SPOKES);
  const [from, to] = [(spoke + 0.5) / spokes - half, (spoke + 0.5) / spokes + half];
  return `M${point(from, inner)} ${point(from, outer)} ${point(to, outer)} ${point(to, inner)}Z`;
}

/**
 * Returns one path for all replicas on a node, because one element per replica would be slow.
 * @param {number[][]} spokes The primaries of each spoke.
 * @param {Member} member
 */
function shareOf(spokes, member) {
  return spokes.map((owners, spoke) => {
    // The first primary's band is twice as wide as the others.
    const [copy, width] = [owners.indexOf(member.place), BANDS / (owners.length + 1)];
    return copy < 0 ? '' : cell(spoke, spokes.length, OUTER - (copy + 1.8) * width, copy === 0 ? OUTER : OUTER - (copy + 1) * width);
  }).join('');
}

/** @param {Ring} ring @param {boolean} begun */
const marks = ({ moves, owners }, begun) =>
  moves.filter(move => move.begun === begun).map(move => cell(move.partition, owners.length, OUTER + 6, OUTER + (begun ? 18 : 10))).join('');

/** @param {Seat[]} seats @param {number} circle @param {number} radius */
function racks(seats, circle, radius) {
  const all = [...new Set(seats.map(seat => seat.member.rack))];
  return all.length > 1 && all.map(rack => {
    const turns = seats.filter(seat => seat.member.rack === rack).map(seat => seat.turn);
    const [from, to] = [turns[0] - 0.42 / seats.length, turns[turns.length - 1] + 0.42 / seats.length];
    const [middle, out] = [(from + to) / 2, Math.max(circle + radius + 7, 180)];
    const upright = 360 * middle + (middle > 0.25 && middle < 0.75 ? 180 : 0);
    return [
      h('path.rack', { d: `M${point(from + 0.002, out)}A${out} ${out} 0 ${to - from > 0.5 ? 1 : 0} 1 ${point(to - 0.002, out)}` }),
      all.length <= MAX_LINKED && h('text.remark', { transform: `translate(${point(middle, out + 13)}) rotate(${upright})` }, rack.slice(0, 12)),
    ];
  });
}

/**
 * Draws all links of a small cluster, or only those of the selected node in a large one.
 * @param {Seat[]} seats
 * @param {Member} [chosen]
 */
function links(seats, chosen) {
  const pairs = seats.length <= MAX_LINKED
    ? seats.flatMap((a, index) => seats.slice(index + 1).map(b => [a, b]))
    : seats.filter(a => a.member === chosen).flatMap(a => seats.map(b => [a, b]));
  const misses = (/** @type {Seat} */ a, /** @type {Seat} */ b) => a.member.report?.unreachable.includes(b.member.id) ?? isAway(a.member);
  return pairs.map(([a, b]) => h('path.link', { d: `M${a.at} ${b.at}`, class: (misses(a, b) || misses(b, a)) && 'broken' }));
}

/** @param {Seat[]} seats @param {{ from: number, to: number }} flow @param {number} radius */
function arrow(seats, flow, radius) {
  const [from, to] = [flow.from, flow.to].map(place => seats.filter(seat => seat.member.place === place)[0]);
  const inside = (/** @type {Seat} */ seat, /** @type {number} */ by) => point(seat.turn, Math.hypot(...seat.at) - radius - by);
  return h('g', { '--colour': from.member.colour },
    h('path.flow', { d: `M${inside(from, 0)}Q0 0 ${inside(to, 14)}` }),
    h('path.head', { d: 'M0 0 7 13H-7Z', transform: `translate(${inside(to, 2)}) rotate(${360 * to.turn})` }));
}

/** @param {Ring} ring @param {Seat[]} seats @param {Copies} key */
function keyMark(ring, seats, { partition, copies }) {
  const turn = (partition + 0.5) / ring.owners.length;
  const owners = seats.filter(seat => copies.some(copy => copy.node_id === seat.member.id && copy.role !== 'fallback'));
  return h('g', {},
    owners.map(seat => {
      // Take the shorter arc, and stay outside the nodes to avoid the links between them.
      const way = (seat.turn - turn + 1.5) % 1 - 0.5;
      const bends = [1, 2].map(third => point(turn + way * third / 3, 165 + 200 * Math.abs(way)));
      return h('path.owner', { '--colour': seat.member.colour, d: `M${point(turn, OUTER - BANDS)}C${bends.join(' ')} ${seat.at}` });
    }),
    h('g.pin', { transform: `rotate(${360 * turn})` },
      h('rect', { x: -5, y: -OUTER - 3, width: 10, height: BANDS + 3, rx: 4 }), h('path', { d: `M0 ${-OUTER - 7}l9-16h-18Z` })));
}
