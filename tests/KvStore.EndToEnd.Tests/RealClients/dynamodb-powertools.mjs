// Powertools for AWS Lambda: an idempotent function, called through two nodes.
import assert from 'node:assert/strict';
import {
  IdempotencyAlreadyInProgressError, IdempotencyConfig, IdempotencyValidationError, makeIdempotent,
} from '@aws-lambda-powertools/idempotency';
import { DynamoDBPersistenceLayer } from '@aws-lambda-powertools/idempotency/dynamodb';
import { attempt, connect, createTable, endpoints, keySchema, rounds, strings } from './dynamodb-common.mjs';

const tableName = 'idempotency', clients = endpoints.map(connect);
await createTable(clients[0], { TableName: tableName, AttributeDefinitions: strings('id'), KeySchema: keySchema('id') });

let charges = 0, during = async () => {};
const [one, other] = clients.map(awsSdkV3Client => {
  const config = new IdempotencyConfig({ eventKeyJmesPath: 'order', payloadValidationJmesPath: 'amount' });
  config.registerLambdaContext({ getRemainingTimeInMillis: () => 600_000 });
  return makeIdempotent(async ({ amount }) => {
    await during();
    return { charge: ++charges, amount };
  }, { config, keyPrefix: 'payments', persistenceStore: new DynamoDBPersistenceLayer({ tableName, awsSdkV3Client }) });
});

await rounds(round => attempt(async () => {
  const payment = { order: `order${round}`, amount: 5 }, expected = { charge: charges + 1, amount: 5 };
  during = () => Promise.reject(new Error('declined'));
  await assert.rejects(one(payment), /declined/);
  during = () => assert.rejects(other(payment), IdempotencyAlreadyInProgressError);
  assert.deepEqual(await one(payment), expected);
  assert.deepEqual(await other(payment), expected);
  await assert.rejects(other({ ...payment, amount: 6 }), IdempotencyValidationError);
}));
