// The list of what has happened. The node keeps the changes of the ring and of its members for an hour. While the UI is open, it
// adds what only the reports and the playground show, such as delivered hints.

import { nameOf } from './cluster.js';
import { h } from './dom.js';
import { HOUR } from './history.js';
import { card, quiet } from './parts.js';
import { capital, count, timeOfDay } from './words.js';

const MAX_EVENTS = 100;

/** @typedef {{ at: number, tone: Tone, text: string }} Line */

/** @type {Record<ClusterEvent['kind'], [Tone, (name: string, reason: string) => string]>} */
const SENTENCES = {
  started: ['note', name => `${name} has started.`],
  entered: ['note', name => `${name} has entered the ring.`],
  left: ['note', name => `${name} has left the ring.`],
  unreachable: ['warn', name => `${name} is unreachable.`],
  reachable: ['good', name => `${name} is reachable.`],
  slow: ['warn', (name, reason) => `${name} is slow: ${reason}.`],
  recovered: ['good', name => `${name} is no longer slow.`],
  changing: ['note', () => 'A ring change has begun.'],
  changed: ['good', () => 'The ring change has ended.'],
};

/** The node's events, newest first. @type {Line[]} */
let stored = [];
/** The UI's own events, newest first. @type {Line[]} */
const noticed = [];
/** The last timely report of each node, so that a late report loses no event. @type {Map<string, NodeReport>} */
const baselines = new Map();

/** @param {Cluster | null} before @param {Cluster} cluster */
export function recordEvents(before, cluster) {
  const { events, isWhole } = cluster.history;
  const added = events.map(event => lineOf(event, cluster)).reverse();
  stored = [...added, ...isWhole ? [] : stored].slice(0, MAX_EVENTS);
  for (const member of cluster.members) {
    const was = before?.members.find(other => other.id === member.id);
    for (const [tone, text] of [...ofState(member, was), ...ofReport(member)]) noticed.unshift({ at: cluster.now, tone, text });
  }
  noticed.splice(MAX_EVENTS);
}

/** @param {Cluster} cluster */
export function eventsCard({ now }) {
  const lines = [...noticed, ...stored].filter(line => line.at > now - HOUR).sort((a, b) => b.at - a.at).slice(0, MAX_EVENTS);
  return card('What happened', lines.length === 0 ? quiet('Nothing in the last hour.') :
    h('ol.events', { tabindex: 0, 'aria-label': 'Events, newest first' },
      lines.map(line => h(`li.${line.tone}`, {}, h('time', {}, timeOfDay(line.at)), line.text))));
}

/** @param {ClusterEvent} event @param {Cluster} cluster @returns {Line} */
function lineOf({ at, kind, node, reason }, cluster) {
  const [tone, sentence] = SENTENCES[kind];
  return { at, tone, text: sentence(capital(nameOf(cluster, node ?? cluster.self.id)), reason) };
}

/** @param {Member} member @param {Member | undefined} was @returns {Generator<[Tone, string]>} */
function* ofState(member, was) {
  if (!was) return;
  const isRecordedByNode = member.state === 'unreachable' || member.state === 'up' && !was.reachable;
  if (member.state !== was.state && !isRecordedByNode) yield [member.state === 'up' ? 'good' : 'warn', `${capital(member.name)} is ${member.state}.`];
  if (was.owed === 0 && member.owed > 0) yield ['note', `Other nodes keep hints for ${member.name}.`];
}

/** @param {Member} member @returns {Generator<[Tone, string]>} */
function* ofReport({ id, name, report, silent }) {
  if (silent || !report) return;
  const last = baselines.get(id);
  baselines.set(id, report);
  if (last?.start !== report.start) return;
  const delivered = report.healing.delivered - last.healing.delivered;
  const repaired = report.healing.repaired - last.healing.repaired;
  if (delivered > 0) yield ['good', `${capital(name)} has handed over ${count(delivered, 'hint')}.`];
  if (repaired > 0) yield ['good', `${capital(name)} has compared its copies and fetched ${count(repaired, 'key')}.`];
}
