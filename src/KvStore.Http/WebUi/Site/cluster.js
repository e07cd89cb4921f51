// Builds the cluster model that the views use from the node's snapshot.

import { account } from './account.js';
import { get } from './api.js';
import { sum } from './words.js';

const COLOURS = ['#6c9bf5', '#35c4a9', '#f3b54f', '#e986b4', '#a78cf2', '#9bcb5c', '#58c5e8', '#f3906a'];

/** The colour index of each node, which stays the same when other nodes join or leave. @type {Map<string, number>} */
const seen = new Map();

/** The node whose heartbeats are requested. An empty id means the node that serves the UI. */
export const focus = { id: '' };

/** @param {Cluster | null} last @returns {Promise<Cluster>} */
export async function readCluster(last) {
  const query = { epoch: last ? `${last.ring.cluster}/${last.ring.epoch}` : '', focus: focus.id, history: last?.history.cursor };
  /** @type {Snapshot} */
  const snapshot = await get('/page/api/cluster', query, { seconds: 10 });
  Object.assign(account, snapshot.account);
  const ring = /** @type {Ring} */ (snapshot.ring ?? last?.ring);
  const shares = ring.members.map(() => 0);
  for (const owners of ring.owners) for (const place of owners) shares[place]++;
  const hints = snapshot.nodes.flatMap(node => node.report?.healing.hints ?? []);
  const own = snapshot.playground?.find(node => node.id === snapshot.self);
  const { version, now, history, safety, backups, sites, network, playground, remainingSeconds } = snapshot;
  const ownSite = ring.members.find(member => member.id === snapshot.self)?.rack;
  const isCut = (/** @type {string} */ site) => site !== ownSite && !!network?.cutOff.some(cut => cut === site || cut === ownSite);
  const members = ring.members.map((member, place) => {
    const play = snapshot.playground?.find(node => node.id === member.id);
    const label = play ? String(play.number) : member.id.slice(0, 8);
    if (!seen.has(member.id)) seen.set(member.id, play ? play.number - 1 : seen.size);
    return {
      ...member, ...snapshot.nodes[place], place, play, label,
      name: `node ${label}`,
      colour: colourOf(seen.get(member.id) ?? 0),
      state: stateOf(snapshot.nodes[place], play, own, isCut(member.rack)),
      share: shares[place],
      owed: sum(hints.filter(kept => kept.node === member.id).map(kept => kept.count)),
    };
  }).sort((a, b) => a.rack.localeCompare(b.rack) || (a.play?.number ?? Infinity) - (b.play?.number ?? Infinity) || a.place - b.place);
  const self = members.find(member => member.id === snapshot.self);
  if (!self) throw new Error('This node has left the ring.');
  return { self, ring, members, version, now, history, safety, backups, sites, network, playground, remainingSeconds };
}

/** @param {Cluster} cluster @param {string} id A node id or a prefix of one. */
export const memberOf = (cluster, id) => cluster.members.find(member => member.id.startsWith(id));

/** Whether a node runs on the other side of a network partition of the playground. @param {Member} member */
export const isAcross = member => member.state === 'split off' || member.state === 'cut off';

/** Returns a node's display name, even if it is not currently a member. @param {Cluster} cluster @param {string} id */
export const nameOf = (cluster, id) => `node ${cluster.playground?.find(node => node.id.startsWith(id))?.number ?? id.slice(0, 8)}`;

/**
 * Counts the partitions that have an unreachable replica (`short`), no reachable quorum (`few`) and no reachable replica
 * (`none`).
 * @param {Cluster} cluster
 */
export function coverage({ ring, members }) {
  const up = new Set(members.filter(member => member.state === 'up' || member.state === 'not answering').map(member => member.place));
  const found = { short: 0, few: 0, none: 0 };
  for (const owners of ring.owners) {
    const there = owners.filter(place => up.has(place)).length;
    if (there < owners.length) found.short++;
    if (there < Math.max(ring.quorum.r, ring.quorum.w)) found.few++;
    if (there === 0) found.none++;
  }
  return found;
}

/** Golden-angle steps keep adjacent hues distinct for any number of nodes. @param {number} index */
const colourOf = index => COLOURS[index] ?? `oklch(0.75 0.12 ${Math.round(index * 137.5) % 360})`;

/** @param {Contact} contact @param {PlayNode | undefined} play @param {PlayNode | undefined} own @param {boolean} isCut @returns {NodeState} */
function stateOf(contact, play, own, isCut) {
  if (play && play.process !== 'running') return play.process;
  if (play && play.apart !== own?.apart) return 'split off';
  if (isCut) return 'cut off';
  if (!contact.reachable) return 'unreachable';
  return contact.silent ? 'not answering' : 'up';
}
