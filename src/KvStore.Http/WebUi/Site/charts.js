// The charts of the Overview view: requests, latency, CPU and memory.

import { chart } from './chart.js';
import { h } from './dom.js';
import { HOUR, LIVE, pointsOf } from './history.js';
import { button, quiet, row } from './parts.js';
import { duration, number, percent, size } from './words.js';

const BLUE = 'var(--accent)', GREEN = '#1fa58c', VIOLET = '#9775ee';

/** @param {Cluster} cluster @param {boolean} isLive Whether to show the last two minutes instead of the last hour. */
export function charts(cluster, isLive) {
  const points = pointsOf(cluster.now, isLive ? LIVE : HOUR);
  return [
    row(
      button('Last hour', () => location.hash = 'overview', { 'aria-pressed': String(!isLive) }),
      button('Last 2 minutes', () => location.hash = 'overview?live', { 'aria-pressed': String(isLive) }),
      omissions(cluster, points)),
    h('div.halves', {},
      chart('Requests per second', points, [{ name: 'answered', of: 'rate', colour: BLUE }, { name: 'failed', of: 'failed', colour: 'var(--bad)' }], number),
      chart('Latency', points, [{ name: 'median', of: 'median', colour: GREEN }, { name: '99th percentile', of: 'slow', colour: VIOLET }], duration),
      chart('CPU', points, [{ name: 'average', of: 'cpu', colour: GREEN }, { name: 'busiest node', of: 'highestCpu', colour: VIOLET }], percent),
      chart('Memory', points, [{ name: 'average', of: 'memory', colour: GREEN }, { name: 'largest node', of: 'highestMemory', colour: VIOLET }], size)),
  ];
}

/** Says which nodes the charts lack, because their absence looks like a drop in traffic. @param {Cluster} cluster @param {Point[]} points */
function omissions({ members }, points) {
  // Nodes that start together can take their first samples in different intervals.
  const fewest = Math.min(...points.slice(1).map(point => point.nodes));
  return fewest < members.length && quiet(`For some of this time, the charts have the figures of only ${fewest} of the ${members.length} nodes.`);
}
