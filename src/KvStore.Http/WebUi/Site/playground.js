// The Playground view: injects failures into a local cluster, and shows how it recovers.

import { act } from './actions.js';
import { change, send } from './api.js';
import { CopyWatch } from './copies.js';
import { h } from './dom.js';
import { eventsCard } from './events.js';
import { addressOf } from './keys.js';
import { badge, button, callout, card, checkbox, form, heading, input, nodeName, nodeState, quiet, row, select, table } from './parts.js';
import { ringPicture } from './ring-picture.js';
import { fromHex, fromText, inline, toHex, toText } from './stored.js';
import { valuesOf } from './value.js';
import { names, number } from './words.js';

/** @param {string} key */
const watch = key => new CopyWatch({ bucket: 'default', hex: toHex(fromText(key)) });

let copies = watch('cart');
/** @type {Child} */
let lastRead = null;

/** @type {View} */
export const playground = {
  title: 'Playground',
  refresh: cluster => cluster.playground && copies.refresh(cluster),
  render: cluster => !cluster.playground ? heading('No playground here', 'Only a cluster that kv up started has one, and it needs an admin account.') : [
    heading('Playground', 'These are real processes with real data. Break them, and watch the cluster heal.'),
    callout('note', h('b', {}, 'Try this: '), nextStep(cluster)),
    cluster.network && betweenSites(cluster, cluster.network),
    h('div.play', {},
      card('The cluster', ringPicture(cluster, { key: copies.found })),
      card('Break something', processes(cluster), slowDown(cluster), split(cluster), h('h2', {}, 'Write and read'), requests(cluster)),
      copies.render(cluster),
      eventsCard(cluster)),
  ],
};

/** @param {string} action @param {string[]} node */
const play = (action, ...node) => act(() => change('POST', `/page/api/playground/${action}`, { node }));

/** @param {Cluster} cluster */
const isSplit = cluster => cluster.playground?.some(node => node.apart);

/** @param {Cluster} cluster @returns {Child} */
function nextStep(cluster) {
  const versions = Math.max(0, ...copies.found?.copies.map(copy => copy.versions.filter(version => !version.deleted).length) ?? []);
  if (cluster.sites && (isSplit(cluster) || cluster.network?.cutOff.length)) return 'write through a node of each side. A write needs two sites.';
  if (isSplit(cluster)) return 'write one value through a node of each side. Compare the clocks, then heal the split.';
  if (cluster.members.some(member => member.state !== 'up')) return 'write while a node is down. The others store a hint, and deliver it when it is back.';
  if (versions > 1) return ['both writes were kept as siblings. ', h('a', { href: addressOf(copies.key) }, 'Merge them'), '.'];
  if (versions === 0) return 'write a value, and see its copies appear below.';
  return `stop a node, or ${cluster.network ? 'cut off a site' : 'split one off'}. Then write again.`;
}

/** @param {Cluster} cluster @param {PlayNetwork} network */
function betweenSites(cluster, { sites, cutOff, paths, jitterMs }) {
  return card('Between the sites',
    h('div.abreast', {}, sites.map(site => {
      const isCut = cutOff.includes(site);
      const [verb, action] = isCut ? ['Reconnect', 'reconnect'] : ['Cut off', 'cut'];
      return h('div.copy', {},
        row(h('h3', {}, `Site ${site}`), cluster.sites?.ordered[0].name === site && badge('note', 'preferred'), isCut && badge('warn', 'cut off')),
        row(cluster.members.filter(member => member.rack === site).map(nodeName)),
        row(button(verb, () => act(() => change('POST', `/page/api/playground/${action}`, { site })), { 'aria-label': `${verb} site ${site}` })));
    })),
    form(typed => act(() => change('POST', '/page/api/playground/delay', { ms: Object.values(typed) })), { key: paths.map(path => path.ms).join() },
      paths.map(({ name, ms }) => input(`Round trip ${name} (ms)`, name, { type: 'number', min: 0, max: 1000, required: true, value: ms })),
      h('button', {}, 'Set the delay'), jitterMs > 0 && quiet(`Jitter adds up to ${jitterMs} ms in each direction.`)));
}

/** @param {Cluster} cluster */
function processes({ members, self }) {
  return table('Processes', ['Node', 'State', '>Hints for it', '>Process'], members.map(member => {
    /** @param {string} verb */
    const offer = (verb, disabled = false) => button(verb, () => play(verb.toLowerCase(), member.label), { 'aria-label': `${verb} ${member.name}`, disabled });
    const process = member.play?.process;
    return [
      nodeName(member), nodeState(member), number(member.owed),
      member === self ? quiet('serves this page') : !process ? quiet('not started by kv up')
        : [offer(process === 'stopped' ? 'Start' : 'Stop'), ' ', offer(process === 'frozen' ? 'Thaw' : 'Freeze', process === 'stopped')],
    ];
  }));
}

/** @param {Cluster} cluster */
function slowDown({ members, self }) {
  const running = members.filter(member => member.play?.process === 'running');
  const slowed = running.filter(member => member.play?.stalls || member.play?.slowDisk);
  return form(({ verb, slowed: node }) => play(verb, node), {},
    select('Slow down', 'slowed', [...running.filter(member => member !== self), self].map(member => [member.label, member.name])),
    h('button', { name: 'verb', value: 'slow' }, 'Its process'), h('button', { name: 'verb', value: 'slow-disk' }, 'Its disk'),
    slowed.map(member => button(`Speed up ${member.name}`, () => play('speed-up', member.label))));
}

/** @param {Cluster} cluster */
function split(cluster) {
  const nodes = cluster.members.filter(member => member.play);
  if (isSplit(cluster)) {
    const [rest, apart] = [false, true].map(side => names(nodes.filter(node => node.play?.apart === side)));
    return form(() => play('heal'), {}, h('button.primary', {}, 'Heal the split'), quiet(`One side has ${rest}, the other has ${apart}.`));
  }
  return nodes.length > 1 && form(ticked => play('split', ...Object.keys(ticked)), {},
    h('button', {}, 'Split off'), nodes.map(node => checkbox(node.name, node.label, { checked: node === nodes.at(-1) })));
}

/** @param {Cluster} cluster */
function requests(cluster) {
  return form(typed => act(() => request(cluster, typed)), { class: 'stack' },
    row(input('Key', 'key', { required: true, value: toText(fromHex(copies.key.hex)) ?? '' }), input('Value', 'value', { value: 'milk' }),
      select('Through', 'node', cluster.members.filter(member => member.play).map(member => [member.label, member.name]))),
    row(h('button.primary', { name: 'verb', value: 'write' }, 'Write'), h('button', { name: 'verb', value: 'read' }, 'Read'),
      checkbox(cluster.sites ? 'R=1, W=1 (a write still needs two sites)' : 'One copy is enough (R=1, W=1)', 'one', { checked: true }),
      h('p', { 'aria-live': 'polite' }, lastRead)));
}

/** @param {Cluster} cluster @param {Record<string, string>} typed */
async function request(cluster, { key, value, node, verb, one }) {
  const [path, hex] = [`/page/api/through/${node}/v1/keys`, toHex(fromText(key))];
  if (hex !== copies.key.hex) copies = watch(key);
  lastRead = null;
  if (verb === 'read') {
    const values = await valuesOf(await send('GET', path, one ? { hex, r: 1, pr: 0 } : { hex }, { accept: [300, 404] }));
    lastRead = [`Node ${node} read `, values.length === 0 ? 'no value' : values.map((found, place) => [place > 0 && ' and ', inline(found, 40)])];
    return;
  }
  await send('PUT', path, one ? { hex, w: 1, pw: 0, dw: 0 } : { hex }, { body: fromText(value) });
  await copies.refresh(cluster, true);
  return `Node ${node} has confirmed the write.`;
}
