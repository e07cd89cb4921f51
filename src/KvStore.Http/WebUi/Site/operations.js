// The Operations view: ring changes (stage, plan and commit, as with kv) and repair.

import { isAdmin } from './account.js';
import { act, ask } from './actions.js';
import { change, get } from './api.js';
import { memberOf, nameOf, readCluster } from './cluster.js';
import { h, redraw } from './dom.js';
import { button, callout, card, checkbox, heading, nodeName, nodeState, quiet, row, select, table } from './parts.js';
import { progress } from './ring.js';
import { capital, count, names, number, size, sum } from './words.js';

/** @type {Staged} */
const NOTHING = { staged: [], newcomers: [] };
let pending = NOTHING;
/** The latest cluster state, so that an action continues with current data after a dialog. @type {Cluster} */
let cluster;

/** @type {View} */
export const operations = {
  title: 'Operations',
  async refresh(now) {
    pending = now.self.report?.staged ? await get('/v1/ring').catch(() => NOTHING) : NOTHING;
    redraw();
  },
  render(now) {
    cluster = now;
    if (!isAdmin()) return heading('No operations here', 'Only an admin account can change the ring.');
    return [
      heading('Operations', 'A change is staged first. You see its plan and its risk, and nothing moves until you commit it.'),
      card('Change of the ring', currentChange()),
      card('Members',
        table('Members of the ring', ['Node', 'State', 'Address', '>Change'], now.members.map(member =>
          [nodeName(member), nodeState(member), member.address, changesOf(member)])),
        quiet('Leave is for a node that runs: it hands over its data. Remove and Replace are for a node that is lost for good.')),
      h('div.halves', {},
        card('Add a node', now.playground
          ? [quiet('Starts one more node on this machine. It waits until you commit its plan.'), row(button('Start a new node', () => act(join)))]
          : [quiet('Start a node with an empty data directory and this setting. It appears above as a staged change.'),
            h('code', {}, `kv-store.cluster.seeds = ["${now.self.address}"]`)]),
        card('Repair',
          quiet(`Nodes compare their copies in the background. ${capital(now.self.name)} has completed `
            + `${count(now.self.report?.healing.compared ?? 0, 'comparison')} and fetched ${count(now.self.report?.healing.repaired ?? 0, 'key')}.`),
          row(button('Repair now', () => act(repair))))),
    ];
  },
};

function currentChange() {
  if (cluster.ring.changing) return [progress(cluster), row(button('Cancel the change', () => act(cancel)))];
  if (pending.staged.length === 0) return quiet(`Nothing is moving, and nothing is staged on ${cluster.self.name}.`);
  return [
    changes(pending.staged),
    row(button('Show the plan', () => act(review), { class: 'primary' }),
      button('Discard', () => act(async () => await change('POST', '/v1/ring/clear') || 'Nothing is staged now. A running new node will retry its join.'))),
  ];
}

/** @param {string[]} all The node's descriptions of the changes. */
const changes = all => h('ul', {}, all.map(text => h('li', {}, h('b', {}, capital(text.replace(/(?<= )[0-9a-f]{8}\b/g, id => nameOf(cluster, id)))))));

/** @param {Member} member */
function changesOf(member) {
  /** @param {string} verb @param {() => Promise<string | undefined>} step */
  const offer = (verb, step) => button(verb, () => act(step), {
    key: verb,
    'aria-label': `${verb}: ${member.name}`,
    disabled: cluster.ring.changing && (verb !== 'Remove' || member.status === 'removing'),
  });
  return member.reachable
    ? offer('Leave', () => stage('leave', { id: member.id }))
    : [offer('Remove', () => stage('remove', { id: member.id })), ' ', offer('Replace', () => replace(member))];
}

/** @param {string} verb @param {Query} query */
async function stage(verb, query) {
  await change('POST', `/v1/ring/${verb}`, query);
  return review();
}

async function join() {
  if (cluster.ring.changing) throw new Error('The ring is changing. No node was started. Wait until the change has finished.');
  await change('POST', '/page/api/playground/join', { node: cluster.self.label });
  return review();
}

/** @param {Member} lost */
async function replace(lost) {
  const { newcomers } = /** @type {Staged} */ (await get('/v1/ring'));
  const choices = newcomers.filter(node => !node.replaces).map(node => [node.node_id, `${nameOf(cluster, node.node_id)} (${node.address})`]);
  if (choices.length === 0) throw new Error('No new node is waiting. Nothing was changed. Add a node first, and do not commit its plan.');
  const chosen = await ask({ title: `Replace ${lost.name}`, verb: 'Show the plan', content: select('By', 'by', choices) });
  if (chosen) return stage('replace', { id: lost.id, by: chosen.by });
}

/** Shows the plan and commits it. A node commits the plan that it computed last, so a plan is requested only for review. */
async function review() {
  /** @type {Plan} */
  const plan = await get('/v1/ring/plan');
  cluster = await readCluster(cluster); // a node may have just been started
  if (!await ask({ title: 'The plan', verb: 'Commit', isRisky: plan.at_risk, content: shownPlan(plan) })) return 'Nothing has moved. The change stays staged.';
  if (JSON.stringify(await get('/v1/ring/plan')) !== JSON.stringify(plan)) throw new Error('The plan has changed. Nothing was committed. Look at it again.');
  return await change('POST', '/v1/ring/commit', { acceptRisk: plan.at_risk }) || 'Committed. The partitions move now.';
}

/** @param {Plan} plan */
function shownPlan(plan) {
  const gained = plan.moves.flatMap(move => move.to.filter(id => !move.from.includes(id)));
  const lost = plan.moves.flatMap(move => move.from.filter(id => !move.to.includes(id)));
  const reporting = cluster.members.filter(member => member.report);
  const bytesOfCopy = sum(reporting.map(member => member.report?.disk.bytes ?? 0)) / (sum(reporting.map(member => member.share)) || 1);
  const away = cluster.members.filter(member => !member.reachable);
  return [
    changes(plan.changes),
    h('p', {}, `${number(plan.moves.length)} of ${count(cluster.ring.owners.length, 'partition')} change primaries. `
      + `Up to about ${size(Math.round(gained.length * bytesOfCopy))} are copied. Requests are still served.`),
    table('Partitions of each node', ['Node', '>Now', '>Gets', '>Gives', '>After'],
      [...new Set([...cluster.members.map(member => member.id), ...gained])].map(id => {
        const [now, gets, gives] = [memberOf(cluster, id)?.share ?? 0, ...[gained, lost].map(ids => ids.filter(other => other === id).length)];
        return [nameOf(cluster, id), ...[now, gets, gives, now + gets - gives].map(number)];
      })),
    plan.sites?.map(site => quiet('Afterwards, if site ', h('bdi', {}, site.name), ` is lost: ${site.if_lost.summary}`)),
    plan.site_warnings?.map(warning => callout('warn', warning)),
    plan.warnings.map(warning => callout(plan.at_risk ? 'bad' : 'warn', warning)),
    away.length > 0 && callout('warn', `Currently unreachable: ${names(away)}. A node that is removed or replaced can never come back.`),
    plan.at_risk ? checkbox('I accept that confirmed writes may be lost', 'risk', { required: true }) : callout('good', 'No confirmed write is at risk.'),
  ];
}

async function cancel() {
  const content = h('p', {}, 'The partitions stay with their old primaries, and no data is lost. This is refused once a new primary serves reads.');
  if (!await ask({ title: 'Cancel the ring change?', verb: 'Cancel the change', content })) return;
  return await change('POST', '/v1/ring/cancel') || 'The change was cancelled.';
}

async function repair() {
  const { self } = cluster;
  const content = [
    h('p', {}, `${capital(self.name)} compares its ${count(self.share, 'partition')} with their other primaries. Keys that differ are copied both ways.`),
    callout('good', 'No data is at risk. Disk and network load increase temporarily.'),
  ];
  if (await ask({ title: 'The plan', verb: 'Repair', content })) return await change('POST', '/v1/repair') || 'The comparison has begun.';
}
