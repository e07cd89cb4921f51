// Health checks. Each problem has a description and a suggested action.

import { coverage, nameOf } from './cluster.js';
import { samples } from './history.js';
import { capital, count, duration, names, number, sum } from './words.js';

/** @type {Tone[]} */
const WORST_FIRST = ['bad', 'warn', 'note'];
const SLOW_MICROSECONDS = 500_000;

/** @type {[Tone, (member: Member, cluster: Cluster) => unknown, string, string][]} "is/are" is chosen by the number of nodes. */
const OF_NODES = [
  ['warn', node => node.state === 'unreachable', 'is/are unreachable.',
    'Start the process, or check the network. If a disk is lost, replace the node under Operations.'],
  ['warn', node => node.state === 'not answering', 'is/are connected, but not answering in time.', 'Check the load of the machine, and the network.'],
  ['warn', node => node.state === 'stopped', 'is/are stopped.', 'Press Start in the playground, or run kv up --detach.'],
  ['warn', node => node.state === 'frozen', 'is/are frozen.', 'Press Thaw in the playground.'],
  ['warn', node => node.state === 'split off', 'is/are on the other side of a split.', 'Heal the split in the playground.'],
  ['warn', node => node.state === 'cut off', 'is/are cut off from this site.', 'Press Reconnect in the playground.'],
  ['warn', missesOthers, 'cannot reach all nodes that this one reaches.', 'Check the network between them. The Ring view shows the broken links.'],
  ['bad', node => node.report?.disk.isFull, 'has/have a full disk, and cannot take writes.', 'Free some space there, or add a node.'],
  ['warn', lacksSpace, 'has/have less than 10 % of the disk free.', 'Free some space there, or add a node.'],
  ['note', (node, { ring }) => !ring.changing && node.state === 'up' && node.report && node.report.epoch !== ring.epoch,
    'has/have reported a different ring epoch.', 'This normally resolves in seconds. If it persists, check the network.'],
  ['note', node => node.report?.staged, 'has/have a staged change of the ring.', 'Commit or discard it under Operations, in the web UI of that node.'],
];

/** @param {Cluster} cluster @returns {Problem[]} */
export function problemsOf(cluster) {
  return [...ofNodes(cluster), ...ofData(cluster), ...ofCopies(cluster), ...ofSites(cluster), ...ofBackups(cluster), ...ofRequests()]
    .sort((a, b) => WORST_FIRST.indexOf(a.tone) - WORST_FIRST.indexOf(b.tone));
}

/** @param {Problem[]} problems @returns {{ tone: Tone, text: string }} */
export function verdictOf([worst]) {
  if (worst?.tone === 'bad') return { tone: 'bad', text: 'Act now' };
  return worst?.tone === 'warn' ? { tone: 'warn', text: 'Needs attention' } : { tone: 'good', text: 'All is well' };
}

/** Checks for low disk space. A tenth of a large disk can still be plenty for a node with little data. @param {Member} node */
function lacksSpace({ report }) {
  return report && !report.disk.isFull && report.disk.free < Math.min(report.disk.total / 10, Math.max(2 ** 30, report.disk.bytes));
}

/** @param {Member} node @param {Cluster} cluster */
function missesOthers(node, { members }) {
  return node.state === 'up' && node.report?.unreachable.some(id => members.some(other => other.id === id && other.state === 'up'));
}

/** @param {Cluster} cluster @returns {Generator<Problem>} */
function* ofNodes(cluster) {
  for (const [tone, applies, what, advice] of OF_NODES) {
    const nodes = cluster.members.filter(member => member.status !== 'removing' && applies(member, cluster));
    if (nodes.length > 0) yield { tone, what: `${capital(names(nodes))} ${what.replace(/^(\w+)\/(\w+)/, nodes.length === 1 ? '$1' : '$2')}`, advice };
  }
  // A full disk has its own entry.
  for (const node of cluster.members.filter(member => member.slow && !member.report?.disk.isFull)) {
    const advice = 'Other nodes lead its partitions if they can. Check its disk, its load and the network.';
    yield { tone: 'warn', what: `${capital(node.name)} is slow: ${node.slow}.`, advice };
  }
}

/** Unreachable nodes and full disks have their own entries. @param {Cluster} cluster @returns {Problem[]} */
function ofData(cluster) {
  const { level, problems } = cluster.safety;
  return problems.filter(({ kind }) => kind !== 'unreachable' && kind !== 'disk_full')
    .map(({ node, what, remedy }) => ({ tone: level === 'at_risk' ? 'bad' : 'warn', what: `${capital(nameOf(cluster, node))} ${what}.`, advice: remedy }));
}

/** @param {Cluster} cluster @returns {Generator<Problem>} */
function* ofCopies(cluster) {
  const { ring, members } = cluster;
  const { short, few, none } = coverage(cluster);
  const some = (/** @type {number} */ part) => `${number(part)} of ${number(ring.owners.length)} partitions`;
  if (none > 0) yield { tone: 'bad', what: `No copy of ${some(none)} can be reached.`, advice: 'Their keys cannot be read. Bring the missing nodes back.' };
  else if (few > 0) {
    yield { tone: 'bad', what: `Too few copies of ${some(few)} can be reached.`, advice: 'Requests may fail or miss writes. Bring the missing nodes back.' };
  } else if (short > 0) yield { tone: 'warn', what: `A copy is missing for ${some(short)}.`, advice: 'The default bucket still works. Stop no other node.' };
  const thin = ring.buckets.filter(bucket => bucket.spare < ring.quorum.n - Math.max(ring.quorum.r, ring.quorum.w)).map(bucket => bucket.name);
  if (short > 0 && thin.length > 0) {
    yield { tone: 'warn', what: `Buckets with stricter quorums may fail already: ${thin.slice(0, 5).join(', ')}.`, advice: 'Bring the nodes back.' };
  }
  if (ring.quorum.n < ring.replicas) {
    yield { tone: 'note', what: `Each key has ${count(ring.quorum.n, 'copy', 'copies')}, not ${ring.replicas}.`, advice: 'Add nodes under Operations.' };
  }
  const owed = members.filter(member => member.owed > 0);
  if (owed.length > 0) {
    const what = `${count(sum(owed.map(member => member.owed)), 'hint waits', 'hints wait')} for ${names(owed)}.`;
    yield { tone: 'note', what, advice: 'These are missed writes. They are delivered automatically.' };
  }
  if (ring.changing) {
    const what = `The ring is changing: ${count(ring.moves.length, 'partition')} to go.`;
    const advice = 'Requests continue. Keep all nodes running until it ends. If a node is lost permanently, remove it.';
    yield { tone: 'note', what, advice };
  }
}

/** @param {Cluster} cluster @returns {Problem[]} */
function ofSites({ sites, members }) {
  if (!sites) return [];
  /** @type {Problem[]} */
  const problems = sites.warnings.map(advice => ({ tone: 'warn', what: 'Check the layout of the sites.', advice }));
  if (new Set(members.filter(member => member.reachable).map(member => member.rack)).size < 2) {
    problems.push({ tone: 'bad', what: 'This site reaches no other site, and refuses writes.', advice: 'Use another site, or restore the network.' });
  }
  return problems;
}

/** @param {Cluster} cluster @returns {Problem[]} */
function ofBackups({ backups }) {
  return backups.filter(backup => backup.stalled).map(({ summary, remedy }) => ({ tone: 'warn', what: summary, advice: remedy }));
}

/** Checks the last five samples, so that a message stays long enough to be read. @returns {Generator<Problem>} */
function* ofRequests() {
  const recent = samples.slice(-5);
  if (sum(recent.map(sample => sample.failed)) > sum(recent.map(sample => sample.rate)) / 100) {
    yield { tone: 'warn', what: 'More than 1 % of the requests failed in the last seconds.', advice: 'Bring missing nodes back, or reduce the load.' };
  }
  if (recent.filter(sample => sample.slow > SLOW_MICROSECONDS).length >= 3) {
    yield { tone: 'warn', what: `The slowest requests take more than ${duration(SLOW_MICROSECONDS)}.`, advice: 'Check the load and the disks of slow nodes.' };
  }
}
