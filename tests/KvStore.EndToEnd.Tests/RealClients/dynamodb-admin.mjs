// dynamodb-admin, driven with the requests that its pages send.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { waitUntilTableExists } from '@aws-sdk/client-dynamodb';
import { createServer } from 'dynamodb-admin';
import { attempt, connect, endpoints, eventually, rounds, waiter } from './dynamodb-common.mjs';

const TableName = 'admin-notes', table = `/tables/${TableName}`, dynamoDbClient = connect(endpoints[0]);
const server = createServer({ dynamoDbClient }).listen(0, '127.0.0.1');
await once(server, 'listening');

async function send(method, path, body) {
  const response = await fetch(`http://127.0.0.1:${server.address().port}${path}`, {
    method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body),
  });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${path}: ${response.status} ${text}`);
  return text;
}

const ids = async () => JSON.parse(await send('GET', `${table}/items`)).Items.map(item => item.id);

await attempt(() => send('POST', '/create-table', {
  TableDefinition: { TableName, HashAttributeName: 'id', HashAttributeType: 'S', ReadCapacityUnits: 3, WriteCapacityUnits: 3 },
  SecondaryIndexes: [],
}));
await waitUntilTableExists(waiter(dynamoDbClient), { TableName });

await rounds(async round => {
  const id = `note-${round}`;
  await send('PUT', `${table}/add-item`, { id, text: 'first' });
  await send('PUT', `${table}/items/${id}`, { id, text: 'second' });
  await eventually(() => send('GET', `${table}/items/${id}`), page => assert.match(page, /second/));
  await eventually(ids, found => assert.deepEqual(found, [id]));
  for (const page of [table, `${table}/meta`, `${table}/ttl`]) assert.match(await send('GET', page), /admin-notes/);
  await send('DELETE', round % 2 ? `${table}/items/${id}` : `${table}/all`);
  await eventually(ids, found => assert.deepEqual(found, []));
});

// The home page describes every table, and so fails if another program deletes one meanwhile.
await eventually(() => send('GET', '/').catch(error => error.message), page => assert.match(page, /href=.*admin-notes/));
await attempt(() => send('DELETE', table));
server.close();
server.closeAllConnections();
