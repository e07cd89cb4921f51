// The Slow log view: the slow Redis commands of all nodes in one list. It is loaded on request, so that rows stay while they are read.

import { get, messageOf } from './api.js';
import { memberOf, nameOf } from './cluster.js';
import { h, redraw } from './dom.js';
import { button, callout, card, heading, nodeName, quiet, records, row, select } from './parts.js';
import { fromBase64, fromText, inline } from './stored.js';
import { capital, count, duration, instant, names } from './words.js';

/** @typedef {{ at: number, microseconds: number, words: string[], client: string, clientName: string }} SlowCommand */
/** @typedef {{ id: string, state: 'read' | 'no answer', slowerThan: number | null, commands: SlowCommand[] }} NodeLog */
/** @typedef {{ perNode: number, nodes: NodeLog[] }} SlowLogs */

/** @type {SlowLogs | null} */
let logs = null;
/** The table of the logs, which is kept because it can have thousands of words. @type {Child} */
let drawn = null;
let onlyNode = '';
let order = 'newest';
let problem = '';
let loads = 0;

/** @type {View} */
export const slowLog = {
  title: 'Slow log',
  enter() {
    logs = null;
    onlyNode = '';
    load();
  },
  render: cluster => [
    heading('Slow log', 'The latest slow commands at the Redis ports, as SLOWLOG GET returns them. A duration includes waits for other nodes and the disk.'),
    card('Slow commands',
      row(
        select('Node', 'node', [['', 'all nodes'], ...cluster.members.map(member => [member.id, member.name])], onlyNode, { onchange: chooseNode }),
        select('Show first', 'order', [['newest'], ['slowest']], order, { onchange: chooseOrder }),
        button('Reload', load)),
      problem && callout('bad', problem),
      logs ? shown(logs, cluster) : !problem && quiet('Loading…')),
  ],
};

/** @param {Event} event */
const valueOf = event => /** @type {HTMLSelectElement} */ (event.target).value;

/** @type {Handler} */
function chooseNode(event) {
  onlyNode = valueOf(event);
  load();
}

/** @type {Handler} */
function chooseOrder(event) {
  order = valueOf(event);
  drawn = null;
}

async function load() {
  const mine = ++loads;
  /** @type {SlowLogs | null} */
  let answer = null;
  let failure = '';
  try {
    answer = await get('/page/api/slow-log', { node: onlyNode });
  } catch (error) {
    failure = messageOf(error);
  }
  if (mine !== loads) return;
  logs = answer;
  problem = failure;
  drawn = null;
  redraw();
}

/** @param {SlowLogs} logs @param {Cluster} cluster */
function shown({ perNode, nodes }, cluster) {
  const inState = (/** @type {NodeLog['state']} */ state) =>
    cluster.members.filter(member => nodes.some(node => node.id === member.id && node.state === state));
  const silent = inState('no answer');
  const read = nodes.filter(node => node.state === 'read');
  drawn ??= commandTable(read, cluster);
  return [
    silent.length > 0 && callout('warn', `${capital(names(silent))} did not answer, so the list is incomplete.`),
    read.length > 0 && [
      drawn,
      quiet(`${thresholdOf(read)} The list has up to ${count(perNode, 'command')} of each node. `,
        h('code', {}, 'CONFIG SET slowlog-log-slower-than MICROSECONDS'), ' changes the threshold of a node.')],
  ];
}

/** @param {NodeLog[]} nodes */
function thresholdOf(nodes) {
  const { slowerThan } = nodes[0];
  if (nodes.some(node => node.slowerThan !== slowerThan)) return 'The nodes have different thresholds.';
  if (slowerThan === null) return 'The slow log is off.';
  return slowerThan === 0 ? 'Every command is logged.' : `A command is logged if it takes ${duration(slowerThan)} or longer.`;
}

/** @param {NodeLog[]} nodes @param {Cluster} cluster */
function commandTable(nodes, cluster) {
  const commands = nodes.flatMap(node => node.commands.map(command => ({ ...command, node: node.id })));
  if (commands.length === 0) return quiet('There are no slow commands.');
  commands.sort((a, b) => order === 'slowest' ? b.microseconds - a.microseconds : b.at - a.at);
  return h('div.commands', {}, records('Slow commands of the nodes', ['Time', 'Node', '>Duration', 'Client', 'Command'], commands.map(command => {
    const member = memberOf(cluster, command.node);
    return [
      instant(command.at), member ? nodeName(member) : nameOf(cluster, command.node), duration(command.microseconds),
      [command.client, command.clientName && h('div', {}, inline(fromText(command.clientName)))],
      command.words.map(word => [inline(fromBase64(word)), ' ']),
    ];
  }), ['Command']));
}
