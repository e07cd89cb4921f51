// What the DynamoDB programs share. DynamoDbProgram.cs describes their arguments and output.
import { DynamoDBClient, CreateTableCommand, waitUntilTableExists } from '@aws-sdk/client-dynamodb';

export const endpoints = process.argv.slice(2);

const settingsOf = endpoint => ({
  endpoint,
  region: process.env.AWS_REGION,
  credentials: { accessKeyId: process.env.AWS_ACCESS_KEY_ID, secretAccessKey: process.env.AWS_SECRET_ACCESS_KEY },
});

let unknownOutcomes = 0;

export function connect(endpoint) {
  const client = new DynamoDBClient(settingsOf(endpoint));
  // Runs inside the SDK's retries, and so sees every attempt.
  client.middlewareStack.add(next => request => next(request).catch(error => {
    if (error.name === 'InternalServerError') unknownOutcomes++;
    throw error;
  }), { step: 'finalizeRequest', priority: 'low' });
  return client;
}

export const connectWithoutRetries = endpoint => new DynamoDBClient({ ...settingsOf(endpoint), maxAttempts: 1 });

// The SDK repeats a write with an unknown outcome, which can then fail because of its own first attempt. Returns false if the
// work has failed after such a write, and throws any other failure.
export async function attempt(work) {
  const before = unknownOutcomes;
  try {
    await work();
    return true;
  } catch (failure) {
    if (unknownOutcomes === before) throw failure;
    console.log(`after an unknown outcome: ${failure}`);
    return false;
  }
}

export const keySchema = (hash, range) =>
  [{ AttributeName: hash, KeyType: 'HASH' }, ...(range ? [{ AttributeName: range, KeyType: 'RANGE' }] : [])];

export const strings = (...names) => names.map(AttributeName => ({ AttributeName, AttributeType: 'S' }));

export const waiter = client => ({ client, minDelay: 1, maxDelay: 1, maxWaitTime: 120 });

export async function createTable(client, table) {
  await attempt(() => client.send(new CreateTableCommand({ BillingMode: 'PAY_PER_REQUEST', ...table })));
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

// Runs rounds until the standard input is closed, and returns their number. A round that returns false is no progress.
export async function rounds(round) {
  let isOpen = true, done = 0;
  process.stdin.on('end', () => isOpen = false).resume();
  while (isOpen) {
    if (await round(done++) !== false) console.log(`round ${done}`);
  }
  return done;
}
