// Traffic and events since the UI was opened. Nodes report cumulative counters, so rates and events are derived from the
// difference between two reports.

import { h } from './dom.js';
import { card, quiet } from './parts.js';
import { capital, count, sum, timeOfDay } from './words.js';

export const CHART_SECONDS = 120;
const MAX_EVENTS = 8;

/** The per-second rates of each node. @type {Map<string, NodeReport['requests']>} */
const rates = new Map();
/** The last timely report of each node, so that a late report loses no event. @type {Map<string, NodeReport>} */
const baselines = new Map();
/** @type {{ at: number, tone: Tone, text: string }[]} */
const events = [];
/** Cluster-wide traffic samples, oldest first. @type {(Traffic & { at: number })[]} */
export const samples = [];

/** @param {Cluster} before @param {Cluster} now */
export function record(before, now) {
  for (const member of now.members) {
    const was = before.members.find(other => other.id === member.id);
    const name = capital(member.name);
    if (!was) note('note', `${name} has entered the ring.`);
    else if (was.state !== member.state) note(member.state === 'up' ? 'good' : 'warn', `${name} is ${member.state}.`);
    if (member.slow && member.slow !== was?.slow) note('warn', `${name} is slow: ${member.slow}.`);
    else if (was?.slow && !member.slow && member.state === 'up') note('good', `${name} is no longer slow.`);
    if (was?.owed === 0 && member.owed > 0) note('note', `Other nodes keep hints for ${member.name}.`);
    const [last, next] = [baselines.get(member.id) ?? was?.report, member.silent ? null : member.report];
    if (last && next?.start === last.start) compare(member, last, next);
    else rates.delete(member.id);
    const baseline = next ?? last;
    if (baseline) baselines.set(member.id, baseline);
  }
  for (const gone of before.members.filter(was => !now.members.some(member => member.id === was.id))) note('note', `${capital(gone.name)} has left the ring.`);
  if (before.ring.changing && !now.ring.changing) note('good', 'The ring change has finished.');
  samples.push({ ...trafficOf(now.members), at: Date.now() });
  while (samples[0].at < Date.now() - CHART_SECONDS * 1000) samples.shift();
}

/** @param {Member[]} members @returns {Traffic} */
export function trafficOf(members) {
  const known = members.flatMap(member => rates.get(member.id) ?? []);
  const times = (known[0]?.times ?? []).map((_, step) => sum(known.map(node => node.times[step] ?? 0)));
  return { rate: sum(times), failed: sum(known.map(node => node.failed)), median: percentile(times, 0.5), slow: percentile(times, 0.99) };
}

export const eventsCard = () => card('What happened', events.length === 0 ? quiet('Nothing since this page was opened.') :
  h('ol.events', {}, events.map(event => h(`li.${event.tone}`, {}, h('time', {}, timeOfDay(event.at)), event.text))));

/** @param {Member} member @param {NodeReport} last @param {NodeReport} next */
function compare(member, last, next) {
  const seconds = (next.milliseconds - last.milliseconds) / 1000;
  if (seconds <= 0) return;
  rates.set(member.id, {
    failed: (next.requests.failed - last.requests.failed) / seconds,
    times: next.requests.times.map((answered, step) => (answered - last.requests.times[step]) / seconds),
  });
  const [delivered, repaired] = [next.healing.delivered - last.healing.delivered, next.healing.repaired - last.healing.repaired];
  if (delivered > 0) note('good', `${capital(member.name)} has handed over ${count(delivered, 'hint')}.`);
  if (repaired > 0) note('good', `${capital(member.name)} has compared its copies and fetched ${count(repaired, 'key')}.`);
}

/** @param {Tone} tone @param {string} text */
function note(tone, text) {
  events.unshift({ at: Date.now(), tone, text });
  events.splice(MAX_EVENTS);
}

/**
 * Returns a percentile of a histogram whose bucket i starts at 2^(i/2) microseconds, or 0 if it is empty.
 * @param {number[]} times
 * @param {number} part
 */
function percentile(times, part) {
  let left = part * sum(times);
  for (const [step, answered] of times.entries()) {
    if (answered > 0 && left <= answered) return 2 ** ((step + left / answered) / 2);
    left -= answered;
  }
  return 0;
}
