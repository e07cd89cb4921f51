// The Buckets view: lists, creates, changes, empties and drops buckets. Each change is confirmed in a dialog first.

import { isAdmin } from './account.js';
import { act, ask } from './actions.js';
import { bucketPath, change, get, messageOf } from './api.js';
import { h, redraw } from './dom.js';
import { addressOf } from './keys.js';
import { button, callout, card, heading, input, quiet, records, row, select } from './parts.js';
import { TABLE_BUCKET } from './tables.js';
import { count, duration, number, size } from './words.js';

/** @type {Record<string, string>} */
const POLICIES = {
  siblings: 'Concurrent writes are all kept as siblings.',
  lww: 'Among concurrent writes, the last one wins. The others are lost.',
  strong: 'Each request needs a majority of the copies, and fails without one.',
};

/** @type {Record<string, string>} */
const WHEN_FULL = {
  refuse: 'writes that add data are refused',
  evict: 'keys are deleted, by default the least recently used',
  'evict-expiring': 'keys that have an expiry are deleted, by default the least recently used',
};

const COLUMNS = ['Bucket', 'Policy', '>N', '>R', '>W', '>Time to live', '>Keys', '>Events', '>Data', '>Limit', 'Protected'];

/** @type {Bucket[]} */
let all = [];
let [epoch, problem, loads] = ['', '', 0];

/** @type {View} */
export const buckets = {
  title: 'Buckets',
  enter() {
    epoch = '';
  },
  // Counting queries every partition, so it is not repeated every second or for each step of a ring change.
  refresh({ ring }) {
    const now = ring.changing ? ring.buckets.map(bucket => bucket.name).join() : ring.epoch;
    if (now !== epoch) load();
    epoch = now;
  },
  render: cluster => [
    heading('Buckets', 'A bucket is a key space with its own policy and quorums: N copies, of which a read needs R and a write needs W.'),
    card('All buckets',
      problem && callout('bad', problem),
      records('Buckets and their settings', isAdmin() ? [...COLUMNS, '>Change'] : COLUMNS, all.map(bucket => [
        h('a', { href: addressOf({ bucket: bucket.name, hex: '' }) }, bucket.name), bucket.policy, bucket.n, bucket.r, bucket.w,
        duration((bucket.ttl_seconds ?? 0) * 1e6), ...[bucket.keys, bucket.events].map(amount => amount === null ? '–' : number(amount)),
        bucket.bytes === null ? '–' : size(bucket.bytes), bucket.max_bytes ? `${size(bucket.max_bytes)}, ${bucket.when_full}` : '–',
        bucket.split_brain_protection ? 'yes' : 'no',
        ...isAdmin() ? [changesOf(bucket, cluster)] : [],
      ]), ['Bucket', 'Change']),
      row(isAdmin() && button('New bucket', () => act(() => create(cluster)), { class: 'primary' }),
        button('Count again', load), quiet('Counts and sizes are estimates.'))),
  ],
};

/** Loads the list first and then the counts, which can take up to two seconds. */
async function load() {
  const mine = ++loads;
  try {
    for (const counts of [false, true]) {
      const answer = /** @type {{ buckets: Bucket[] }} */ (await get('/v1/buckets', { counts }));
      if (mine !== loads) return;
      [all, problem] = [answer.buckets.filter(bucket => bucket.name !== TABLE_BUCKET), ''];
      redraw();
    }
  } catch (failure) {
    problem = messageOf(failure);
  }
}

/** @param {string} verb @param {Bucket} bucket @param {(bucket: Bucket, verb: string) => Promise<string | undefined>} step */
const offer = (verb, bucket, step, disabled = false) =>
  button(verb, () => act(() => step(bucket, verb)), { 'aria-label': `${verb} ${bucket.name}`, disabled });

/** @param {Bucket} bucket @param {Cluster} cluster */
const changesOf = (bucket, cluster) => [
  offer('Change', bucket, () => alter(bucket, cluster)), ' ', offer('Empty', bucket, destroy), ' ',
  offer('Drop', bucket, destroy, bucket.name === 'default'),
];

/** @param {string} name @param {number} value */
const copies = (name, value, max = 16) => input(name.toUpperCase(), name, { type: 'number', min: 1, max, required: true, value });

/** @param {number} value */
const lifetime = value => input('Time to live in seconds (0: no expiry)', 'ttl', { type: 'number', min: 0, required: true, value });

/** @param {number} value @param {string} action */
const limit = (value, action) => row(
  input('Size limit, such as 64 MiB (0: none)', 'max_bytes', { required: true, value }),
  select('When full', 'when_full', Object.keys(WHEN_FULL).map(one => [one]), action));

/** @param {boolean} isOn */
const protection = isOn => select('Split-brain protection', 'split_brain_protection', [['true', 'on'], ['false', 'off']], String(isOn));

/** @param {Cluster} cluster */
async function create({ ring }) {
  const majority = Math.floor(ring.replicas / 2) + 1;
  const typed = await ask({ title: 'New bucket', verb: 'Show the plan', content: [
    row(input('Name', 'name', { required: true }), select('Policy', 'policy', Object.keys(POLICIES).map(policy => [policy]))),
    row(copies('n', ring.replicas, ring.replicas), copies('r', majority), copies('w', majority)),
    lifetime(0), limit(0, 'refuse'), protection(true),
  ] });
  if (!typed) return;
  const { name, ...terms } = typed;
  if (ring.buckets.some(bucket => bucket.name === name)) throw new Error(`The bucket ${name} already exists. Nothing was changed. Choose another name.`);
  return put(name, terms, 'Create', terms.policy === 'strong' && Number(terms.n) !== ring.replicas
    && callout('warn', `A strong bucket keeps ${ring.replicas} copies, whatever its N.`));
}

/** @param {Bucket} bucket @param {Cluster} cluster */
async function alter({ name, policy, n, r, w, ttl_seconds, max_bytes, when_full, split_brain_protection }, { ring }) {
  const rules = policy === 'strong' ? [] : [row(copies('r', r, n), copies('w', w, n)), lifetime(ttl_seconds ?? 0), protection(split_brain_protection)];
  const content = [...rules, limit(max_bytes ?? 0, when_full ?? 'refuse')];
  const typed = await ask({ title: `Change ${name}`, verb: 'Show the plan', content });
  const warning = name === 'default' && ring.databases.length > 0 && callout('warn', 'The Redis databases without rules of their own change too, except for the size limit.');
  if (typed) return put(name, { ...typed, policy, n: String(n) }, 'Change', warning);
}

/** @param {string} name @param {Record<string, string>} terms @param {string} verb @param {Child} [warning] */
async function put(name, { policy, n, r, w, ttl = '0', max_bytes, when_full, split_brain_protection }, verb, warning) {
  const isStrong = policy === 'strong';
  const content = [
    h('p', {}, h('b', {}, `${verb} the bucket ${name}. `), `Each key has ${count(Number(n), 'copy', 'copies')}. ${POLICIES[policy]} `,
      !isStrong && `A read waits for ${r}, a write for ${w}.`),
    !isStrong && Number(r) + Number(w) <= Number(n) && callout('warn', 'R + W is not more than N: a read may miss a confirmed write.'),
    Number(isStrong ? n : w) === 1 && callout('warn', 'One copy confirms a write. If its disk is lost, the write may be lost too.'),
    !isStrong && split_brain_protection === 'false' && callout('warn', 'Both sides of a network partition can take the same lock or job.'),
    Number(ttl) > 0 && callout('warn', `Keys that are written from now on are deleted after ${count(Number(ttl), 'second')}.`),
    parseFloat(max_bytes) > 0 && callout('warn', `Above ${Number(max_bytes) ? size(Number(max_bytes)) : max_bytes}, ${WHEN_FULL[when_full]}.`),
    warning,
    quiet('No data moves. N and the policy cannot be changed later.'),
  ];
  if (!await ask({ title: 'The plan', verb, content })) return;
  // A new bucket is protected by default, unless the cluster version is too low for it.
  const isDefault = verb === 'Create' && split_brain_protection === 'true';
  const rules = isStrong ? {} : { r, w, ...isDefault ? {} : { split_brain_protection } };
  return await change('PUT', bucketPath(name), { policy, n, ttl, max_bytes, when_full, ...rules }) || `The bucket ${name} is ready.`;
}

/** @param {Bucket} bucket @param {string} verb */
async function destroy({ name, keys, events, snapshots }, verb) {
  const isDrop = verb === 'Drop';
  const typed = await ask({ title: `${verb} ${name}?`, verb, isRisky: true, content: [
    h('p', {}, `All its keys are deleted on all nodes. The bucket is ${isDrop ? 'removed' : 'kept'}. `, keys !== null && `The last count was ${number(keys)}.`),
    events === null ? h('p', {}, 'Any events and snapshots in it are deleted too. They have not been counted.')
      : events + (snapshots ?? 0) > 0 && h('p', {}, `Its journal is deleted too: ${count(events, 'event')} and ${count(snapshots ?? 0, 'snapshot')}.`),
    callout('bad', 'This cannot be undone. Only a backup can restore the data.'),
    input('Type the name of the bucket', 'name', { required: true }),
  ] });
  if (!typed) return;
  if (typed.name !== name) throw new Error(`That is not the name of the bucket. Nothing was changed. Type ${name}.`);
  const said = await (isDrop ? change('DELETE', bucketPath(name)) : change('POST', `${bucketPath(name)}/empty`));
  return said || `The bucket ${name} is ${isDrop ? 'gone' : 'empty'}.`;
}
