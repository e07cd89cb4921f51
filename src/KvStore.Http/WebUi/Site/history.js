// The data of the charts. The node keeps the last hour, with a point for every ten seconds. While the UI is open, it also derives
// a point for every second from the difference between two reports, because nodes report cumulative counters.

import { sum } from './words.js';

export const HOUR = 3_600_000, LIVE = 120_000, INTERVAL = 10_000;

/** The current per-second rates of each node. @type {Map<string, NodeReport['requests'] & { cpu: number }>} */
const rates = new Map();
/** The last timely report of each node. @type {Map<string, NodeReport>} */
const baselines = new Map();
/** The node's points, by their time. @type {Map<number, Point>} */
const stored = new Map();
/** The points of the last two minutes in which the UI was open, oldest first. @type {Point[]} */
export const samples = [];

/** @param {Cluster} cluster */
export function record({ members, history, now }) {
  if (history.isWhole) stored.clear();
  for (const point of history.points) stored.set(point.at, point);
  for (const at of stored.keys()) if (at <= now - HOUR) stored.delete(at);

  for (const member of members) measure(member);
  if (rates.size > 0) samples.push({ ...loadOf(members), at: now });
  while (samples.length > 0 && Math.abs(now - samples[0].at) > LIVE) samples.shift();
}

/** Returns the points of a period that ends now, oldest first. @param {number} now @param {number} period */
export function pointsOf(now, period) {
  const points = [...stored.values()].sort((a, b) => a.at - b.at);
  // The nodes' samples arrive one after the other, so the newest point would dip until all have arrived.
  const isIncomplete = points.length > 1 && points[points.length - 1].nodes < points[points.length - 2].nodes;
  if (isIncomplete) points.pop();
  const live = period <= LIVE || points.length < 2 ? samples : [];
  const earlier = points.filter(point => point.at < (live.at(0)?.at ?? Infinity));
  return [...earlier, ...live].filter(point => point.at > now - period);
}

/** Returns the current figures of some nodes together. @param {Member[]} members @returns {Load} */
export function loadOf(members) {
  const known = members.flatMap(member => rates.get(member.id) ?? []);
  const times = (known[0]?.times ?? []).map((_, step) => sum(known.map(node => node.times[step] ?? 0)));
  const cpus = known.map(node => node.cpu);
  const memories = members.flatMap(member => member.report?.process.memoryBytes ?? []);
  return {
    nodes: known.length,
    rate: sum(times),
    failed: sum(known.map(node => node.failed)),
    median: percentile(times, 0.5),
    slow: percentile(times, 0.99),
    cpu: average(cpus),
    highestCpu: Math.max(0, ...cpus),
    memory: average(memories),
    highestMemory: Math.max(0, ...memories),
  };
}

/** @param {Member} member */
function measure(member) {
  const last = baselines.get(member.id);
  const next = member.silent ? null : member.report;
  if (next) baselines.set(member.id, next);
  // The counters begin again at each start of the node.
  if (!next || next.start !== last?.start) {
    rates.delete(member.id);
    return;
  }
  const seconds = (next.milliseconds - last.milliseconds) / 1000;
  if (seconds <= 0) return;
  rates.set(member.id, {
    failed: (next.requests.failed - last.requests.failed) / seconds,
    times: next.requests.times.map((answered, step) => (answered - last.requests.times[step]) / seconds),
    cpu: Math.min(1, (next.process.cpuMilliseconds - last.process.cpuMilliseconds) / 1000 / seconds / next.process.processors),
  });
}

/** @param {number[]} values */
const average = values => sum(values) / (values.length || 1);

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
