// A line chart of the cluster over time, under its current figures.

import { h } from './dom.js';
import { INTERVAL, samples } from './history.js';
import { card } from './parts.js';
import { duration, size } from './words.js';

/** @typedef {{ name: string, of: keyof Load, colour: string }} Series */

/** @param {string} title @param {Point[]} points @param {Series[]} series @param {(value: number) => string} words */
export function chart(title, points, series, words) {
  const highest = Math.max(0, ...points.flatMap(point => series.map(line => point[line.of])));
  const top = roundedUp(highest, words === size);
  const end = points.at(-1)?.at ?? 0;
  const period = Math.max(INTERVAL, end - (points.at(0)?.at ?? 0));
  const x = (/** @type {Point} */ point) => (100 - 100 * (end - point.at) / period).toFixed(2);
  const current = samples.at(-1);

  /** @param {Series} line @param {Point[]} run */
  function draw(line, run) {
    // A line of no length is still drawn, as a dot.
    const d = `M${run.map(point => `${x(point)} ${(100 - 100 * point[line.of] / top).toFixed(1)}`).join('L')}h0`;
    return [h('path.area', { d: `${d}V100H${x(run[0])}Z` }), h('path.line', { d })];
  }

  return card(title,
    h('p.readings', {}, series.map(line => h('span', { '--colour': line.colour }, h('b', {}, current ? words(current[line.of]) : '–'), ' ', line.name))),
    h('div.chart', {},
      h('span', {}, top > 0 ? words(top) : 'none'),
      h('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': `${title} over time. The highest was ${words(highest)}.` },
        h('path.grid', { d: 'M0 0H100M0 50H100M0 100H100' }),
        series.filter(line => points.some(point => point[line.of] > 0))
          .map(line => h('g', { '--colour': line.colour }, runsOf(points).map(run => draw(line, run))))),
      h('p', {}, h('span', {}, `${duration(period * 1000)} ago`), h('span', {}, 'now'))));
}

/** Rounds up to one significant digit, in the unit in which the value is shown. @param {number} value @param {boolean} isBytes */
function roundedUp(value, isBytes) {
  if (value === 0) return 0;
  const unit = isBytes ? 1024 ** Math.floor(Math.log2(value) / 10) : 1;
  const step = unit * 10 ** Math.floor(Math.log10(value / unit));
  return Math.ceil(value / step) * step;
}

/** Splits the points where some are missing, so that no line crosses a time about which nothing is known. @param {Point[]} points */
function runsOf(points) {
  /** @type {Point[][]} */
  const runs = [];
  for (const [place, point] of points.entries()) {
    const isContinued = place > 0 && point.at - points[place - 1].at < 2 * INTERVAL;
    if (isContinued) runs[runs.length - 1].push(point);
    else runs.push([point]);
  }
  return runs;
}
