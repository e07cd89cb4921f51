// A line chart of the cluster's traffic over time.

import { h } from './dom.js';
import { CHART_SECONDS, samples } from './history.js';
import { card } from './parts.js';

/** @typedef {{ name: string, of: keyof Traffic, colour: string }} Series */

/** @param {string} title @param {Series[]} series @param {(value: number) => string} words */
export function chart(title, series, words) {
  const highest = Math.max(0, ...samples.flatMap(sample => series.map(line => sample[line.of])));
  const unit = 10 ** Math.floor(Math.log10(highest || 1));
  const top = Math.ceil(highest / unit) * unit;
  const now = samples.at(-1);
  const seconds = Math.min(CHART_SECONDS, Math.max(10, now ? (now.at - samples[0].at) / 1000 : 0));
  const xs = samples.map(sample => (100 - ((now?.at ?? 0) - sample.at) / 10 / seconds).toFixed(2));
  return card(title,
    h('p.readings', {}, series.map(line => h('span', { '--colour': line.colour }, h('b', {}, now ? words(now[line.of]) : '–'), ' ', line.name))),
    h('div.chart', {},
      h('span', {}, top > 0 ? words(top) : 'no requests'),
      h('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': `${title} over time. The highest was ${words(highest)}.` },
        h('path.grid', { d: 'M0 0H100M0 50H100M0 100H100' }),
        series.filter(line => samples.some(sample => sample[line.of] > 0)).map(line => {
          const d = `M${samples.map((sample, place) => `${xs[place]} ${(100 - 100 * sample[line.of] / top).toFixed(1)}`).join('L')}`;
          return h('g', { '--colour': line.colour }, h('path.area', { d: `${d}V100H${xs[0]}Z` }), h('path.line', { d }));
        })),
      h('p', {}, h('span', {}, `${Math.round(seconds)} s ago`), h('span', {}, 'now'))));
}
