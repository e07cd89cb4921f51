// Shows the nodes of each site, and what the loss of the site would do.

import { h } from './dom.js';
import { badge, callout, card, nodeName, nodeState, quiet, row } from './parts.js';
import { duration } from './words.js';

/** @param {Cluster} cluster */
export function sitesCard({ sites, members, self }) {
  return sites && card('Sites', h('div.abreast', {}, sites.ordered.map(({ name, harmless, ifLost, roundTrip }, place) =>
    h('section.copy', { key: name, 'aria-label': `Site ${name}` },
      row(h('h3', {}, 'Site ', h('bdi', {}, name)), place === 0 && badge('note', 'preferred'),
        quiet(name === self.rack ? 'serves this page' : roundTrip > 0 && `round trip ${duration(roundTrip)}`)),
      members.filter(member => member.rack === name).map(member => row(nodeName(member), nodeState(member))),
      callout(harmless ? 'good' : 'warn', h('b', {}, 'If it is lost: '), ifLost)))));
}
