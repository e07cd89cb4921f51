// ElectroDB: two entities in one table, with a collection on a global index, and transactions.
import assert from 'node:assert/strict';
import { Entity, Service } from 'electrodb';
import { attempt, connect, createTable, endpoints, eventually, keySchema, rounds, strings } from './dynamodb-common.mjs';

const table = 'electro', clients = endpoints.map(connect);

const entity = (name, attributes) => new Entity({
  model: { service: 'tracker', entity: name, version: '1' },
  attributes: { team: { type: 'string' }, id: { type: 'string' }, owner: { type: 'string' }, ...attributes },
  indexes: {
    byTeam: { pk: { field: 'pk', composite: ['team'] }, sk: { field: 'sk', composite: ['id'] } },
    byOwner: { index: 'gsi1', collection: 'work', pk: { field: 'gsi1pk', composite: ['owner'] }, sk: { field: 'gsi1sk', composite: ['id'] } },
  },
});

const [one, other] = clients.map(client => new Service({
  task: entity('task', {
    points: { type: 'number' }, labels: { type: 'set', items: 'string' }, notes: { type: 'list', items: { type: 'string' } },
  }),
  review: entity('review', {}),
}, { client, table }));

await createTable(clients[0], {
  TableName: table,
  AttributeDefinitions: strings('pk', 'sk', 'gsi1pk', 'gsi1sk'),
  KeySchema: keySchema('pk', 'sk'),
  GlobalSecondaryIndexes: [{ IndexName: 'gsi1', KeySchema: keySchema('gsi1pk', 'gsi1sk'), Projection: { ProjectionType: 'ALL' } }],
});

await rounds(round => attempt(async () => {
  const team = `team${round}`, [ann, bob] = [`ann${round}`, `bob${round}`], params = { ConsistentRead: true };
  const first = { team, id: 't0', owner: ann, points: 1, labels: ['new'], notes: [] };
  await one.entities.task.create(first).go();
  await assert.rejects(other.entities.task.create(first).go(), /conditional request failed/);
  const more = [1, 2, 3, 4, 5].map(points => ({ team, id: `t${points}`, owner: ann, points }));
  for (let pending = more; pending.length > 0;) {
    const { unprocessed } = await one.entities.task.put(pending).go();
    pending = pending.filter(task => unprocessed.some(key => key.id === task.id));
  }
  await one.entities.review.upsert({ team, id: 'r0', owner: bob }).go();

  const patched = await other.entities.task.patch({ team, id: 't0' })
    .set({ owner: bob }).add({ points: 2, labels: ['urgent'] }).append({ notes: ['moved'] })
    .where(({ points }, { eq }) => eq(points, 1)).go({ response: 'all_new' });
  assert.deepEqual(patched.data, { ...first, owner: bob, points: 3, labels: ['new', 'urgent'], notes: ['moved'] });
  await assert.rejects(one.entities.task.patch({ team, id: 'none' }).set({ points: 1 }).go(), /conditional request failed/);

  const large = await one.entities.task.query.byTeam({ team }).where(({ points }, { gte }) => gte(points, 3))
    .go({ pages: 'all', params: { ...params, Limit: 2 } });
  assert.deepEqual(large.data.map(task => task.id), ['t0', 't3', 't4', 't5']);
  await eventually(
    () => one.collections.work({ owner: bob }).go(),
    ({ data }) => assert.deepEqual([data.task.map(task => task.id), data.review.map(review => review.id)], [['t0'], ['r0']]));
  await one.entities.task.remove({ team, id: 't1' }).go();
  await eventually(
    () => other.entities.task.query.byOwner({ owner: ann }).go(),
    ({ data }) => assert.deepEqual(data.map(task => task.id), ['t2', 't3', 't4', 't5']));
  assert.equal((await other.entities.task.get({ team, id: 't1' }).go({ params })).data, null);

  const handOver = service => service.transaction.write(({ task, review }) => [
    task.check({ team, id: 't2' }).where(({ points }, { eq }) => eq(points, 2)).commit(),
    task.patch({ team, id: 't3' }).add({ points: 10 }).commit(),
    review.create({ team: `other-${team}`, id: 'r1', owner: ann }).commit({ response: 'all_old' }),
  ]);
  assert.equal((await handOver(one).go({ token: team })).canceled, false);
  assert.equal((await handOver(other).go({ token: team })).canceled, false);
  const again = await handOver(other).go();
  assert.deepEqual([again.canceled, again.data.map(action => action.code)], [true, ['None', 'None', 'ConditionalCheckFailed']]);
  assert.equal(again.data[2].item.owner, ann);
  const both = await one.transaction.get(({ task, review }) => [
    task.get({ team, id: 't3' }).commit(), task.get({ team, id: 't1' }).commit(), review.get({ team: `other-${team}`, id: 'r1' }).commit(),
  ]).go();
  assert.deepEqual([both.data[0].item.points, both.data[1].item, both.data[2].item.id], [13, null, 'r1']);
}));
