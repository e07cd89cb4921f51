// Eight contenders for a lock, with the requests of Terraform's S3 backend. Each increments a counter while it holds the lock.
import assert from 'node:assert/strict';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { connect, connectWithoutRetries, createTable, endpoints, keySchema, rounds, strings } from './dynamodb-common.mjs';

const TableName = 'terraform-locks', Locks = 12;
const increments = Array(Locks).fill(0);
let holder = null, refusals = 0;

// The lock is written without the SDK's retries, which would hide an unknown outcome: a retried put is refused by its own first
// attempt, and a retried delete removes the next holder's lock.
const contenders = [...Array(8).keys()].map(i => endpoints[i % endpoints.length]).map(endpoint => ({
  db: DynamoDBDocument.from(connect(endpoint)),
  once: DynamoDBDocument.from(connectWithoutRetries(endpoint)),
}));

async function outcomeOf(write) {
  try {
    await write;
    return 'done';
  } catch (error) {
    if (error.name === 'ConditionalCheckFailedException') return 'refused';
    if (error.name === 'ThrottlingException') return 'throttled';
    if (error.$metadata?.httpStatusCode < 500) throw error;
    console.log(`a write has an unknown outcome: ${error}`);
    return 'unknown';
  }
}

async function acquire({ db, once }, LockID, Info) {
  for (let mayHold = false; ;) {
    const outcome = await outcomeOf(
      once.put({ TableName, Item: { LockID, Info }, ConditionExpression: 'attribute_not_exists(LockID)' }));
    if (outcome === 'done') return;
    if (outcome === 'refused') refusals++;
    mayHold ||= outcome === 'unknown';
    if ((await read(db, LockID))?.Info === Info) return assert.ok(mayHold, `a ${outcome} put took the lock`);
  }
}

async function release({ db, once }, LockID, Info) {
  for (let mayBeFree = false; ;) {
    const outcome = await outcomeOf(once.delete({ TableName, Key: { LockID } }));
    if (outcome === 'done') return;
    mayBeFree ||= outcome === 'unknown';
    if ((await read(db, LockID))?.Info !== Info) return assert.ok(mayBeFree, `a ${outcome} delete released the lock`);
  }
}

const read = async (db, LockID) => (await db.get({ TableName, Key: { LockID }, ConsistentRead: true })).Item;

async function contend(contender, lock, name) {
  const { db } = contender, LockID = `state-${lock}`, digest = `${LockID}-md5`;
  await acquire(contender, LockID, name);
  assert.equal(holder, null, `${name} also holds the lock`);
  holder = name;
  const count = (await read(db, digest))?.Digest ?? 0;
  assert.equal(count, increments[lock]++);
  await db.put({ TableName, Item: { LockID: digest, Digest: count + 1 } });
  assert.equal((await read(db, LockID)).Info, name);
  holder = null;
  await release(contender, LockID, name);
}

await createTable(connect(endpoints[0]), { TableName, AttributeDefinitions: strings('LockID'), KeySchema: keySchema('LockID') });
// A round takes every lock, so that it includes some whose leader is the killed node.
await rounds(async round => {
  for (let lock = 0; lock < Locks; lock++) await Promise.all(contenders.map((one, i) => contend(one, lock, `${round}/${i}`)));
});
assert.ok(refusals > 0, 'the lock was never contended');
