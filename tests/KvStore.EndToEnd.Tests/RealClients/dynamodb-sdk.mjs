// The JavaScript SDK's document client: items of every type, conditions, batches, paginators and a global index.
import assert from 'node:assert/strict';
import { DeleteTableCommand, waitUntilTableNotExists } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocument, NumberValue, paginateQuery, paginateScan } from '@aws-sdk/lib-dynamodb';
import { attempt, connect, createTable, endpoints, eventually, keySchema, rounds, strings, waiter } from './dynamodb-common.mjs';

const TableName = 'js-orders', Lines = 20;
const clients = endpoints.map(connect), [writer, reader] = clients.map(client => DynamoDBDocument.from(client));

async function all(pages) {
  const items = [];
  for await (const page of pages) items.push(...page.Items);
  return items;
}

await createTable(clients[0], {
  TableName,
  AttributeDefinitions: [...strings('order', 'state'), { AttributeName: 'line', AttributeType: 'N' }],
  KeySchema: keySchema('order', 'line'),
  GlobalSecondaryIndexes: [{ IndexName: 'by-state', KeySchema: keySchema('state'), Projection: { ProjectionType: 'KEYS_ONLY' } }],
});

let orders = 0;
const done = await rounds(async round => {
  const order = `order-${round}`, Key = { order, line: 0 }, lines = [...Array(Lines).keys()].map(i => i + 1);
  const Item = {
    ...Key, text: 'naïve ✓', bytes: Uint8Array.of(0, 255), flag: true, nothing: null, tags: new Set(['a', 'b']),
    nested: { list: [1.5, 'two', { three: 3 }] }, wide: 10n ** 37n + 1n,
  };
  const put = { TableName, Item: { ...Item, wide: NumberValue.from(`${Item.wide}`) }, ConditionExpression: 'attribute_not_exists(wide)' };
  await attempt(() => writer.put(put));
  await assert.rejects(
    reader.put({ ...put, ReturnValuesOnConditionCheckFailure: 'ALL_OLD' }),
    error => error.name === 'ConditionalCheckFailedException' && error.Item.text.S === Item.text);
  assert.deepEqual((await reader.get({ TableName, Key, ConsistentRead: true })).Item, Item);

  for (let pending = { [TableName]: lines.map(line => ({ PutRequest: { Item: { order, line, state: `open-${round}` } } })) };
    Object.keys(pending).length > 0;) pending = (await writer.batchWrite({ RequestItems: pending })).UnprocessedItems;
  const newestFirst = await all(paginateQuery({ client: reader, pageSize: 7 }, {
    TableName, ConsistentRead: true, ScanIndexForward: false, KeyConditionExpression: '#o = :o AND #l > :zero',
    ExpressionAttributeNames: { '#o': 'order', '#l': 'line' }, ExpressionAttributeValues: { ':o': order, ':zero': 0 },
  }));
  assert.deepEqual(newestFirst.map(item => item.line), lines.toReversed());
  await eventually(
    () => reader.query({
      TableName, IndexName: 'by-state', KeyConditionExpression: '#s = :s',
      ExpressionAttributeNames: { '#s': 'state' }, ExpressionAttributeValues: { ':s': `open-${round}` },
    }),
    page => assert.equal(page.Count, Lines));

  const counted = await writer.update({
    TableName, Key: { order: 'total', line: 0 }, UpdateExpression: 'ADD orders :one', ExpressionAttributeValues: { ':one': 1 },
    ReturnValues: 'UPDATED_NEW',
  });
  const added = counted.Attributes.orders - orders;
  assert.ok(added >= 1 && added <= counted.$metadata.attempts, `${counted.$metadata.attempts} attempts have added ${added}`);
  orders += added;
  await attempt(async () => assert.equal((await writer.delete({ TableName, Key, ReturnValues: 'ALL_OLD' })).Attributes.text, Item.text));
});

const segments = [0, 1, 2].map(Segment =>
  all(paginateScan({ client: reader, pageSize: 500 }, { TableName, Segment, TotalSegments: 3, ConsistentRead: true })));
assert.equal((await Promise.all(segments)).flat().length, done * Lines + 1);
await attempt(() => clients[1].send(new DeleteTableCommand({ TableName })));
await waitUntilTableNotExists(waiter(clients[0]), { TableName });
