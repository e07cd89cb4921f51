// What the DynamoDB programs share. DynamoDbProgram.cs describes their arguments and output.
import { DynamoDBClient, CreateTableCommand, waitUntilTableExists } from '@aws-sdk/client-dynamodb';

export const endpoints = process.argv.slice(2);

const settingsOf = endpoint => ({
  endpoint,
  region: process.env.AWS_REGION,
  credentials: { accessKeyId: process.env.AWS_ACCESS_KEY_ID, secretAccessKey: process.env.AWS_SECRET_ACCESS_KEY },
});

export const connect = endpoint => new DynamoDBClient(settingsOf(endpoint));

export const connectWithRetries = (endpoint, retries) => new DynamoDBClient({ ...settingsOf(endpoint), maxAttempts: retries + 1 });

export const keySchema = (hash, range) =>
  [{ AttributeName: hash, KeyType: 'HASH' }, ...(range ? [{ AttributeName: range, KeyType: 'RANGE' }] : [])];

export const strings = (...names) => names.map(AttributeName => ({ AttributeName, AttributeType: 'S' }));

export const waiter = client => ({ client, minDelay: 1, maxDelay: 1, maxWaitTime: 120 });

export async function createTable(client, table) {
  await client.send(new CreateTableCommand({ BillingMode: 'PAY_PER_REQUEST', ...table }));
  await waitUntilTableExists(waiter(client), { TableName: table.TableName });
}

// Repeats an eventually consistent read until its result passes the check.
export async function eventually(read, check) {
  for (const deadline = Date.now() + 60_000; ;) {
    const result = await read();
    try {
      return check(result);
    } catch (failure) {
      if (Date.now() > deadline) throw failure;
    }
  }
}

// Runs rounds until the standard input is closed, and returns their number.
export async function rounds(round) {
  let isOpen = true, done = 0;
  process.stdin.on('end', () => isOpen = false).resume();
  while (isOpen) {
    await round(done);
    console.log(`round ${++done}`);
  }
  return done;
}
