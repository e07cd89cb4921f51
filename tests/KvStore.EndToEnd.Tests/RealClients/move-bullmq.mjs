// A BullMQ application, for MigrationBackSpec.cs. It adds jobs faster than it runs them, until its input is closed.
// With "drain", it then runs all that are left. Usage: node move-bullmq.mjs PORT NAME [drain]
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';

const [port, name, drains] = process.argv.slice(2);
const options = { connection: { host: '127.0.0.1', port: Number(port) } };
const queue = new Queue('mail', options);
const worker = new Worker('mail', run, { ...options, concurrency: 2 });
worker.on('error', error => console.log(`error ${error.message}`));
let isStopped = false;
process.stdin.on('end', () => isStopped = true).resume();

async function run({ data }) {
  console.log(`ran ${data.id}`);
  if (!isStopped || !drains) await sleep(60);
}

for (let n = 0; !isStopped; n++) {
  const kind = n % 5 === 0 ? { delay: 3000 } : n % 7 === 0 ? { priority: 3 } : {};
  await queue.add('send', { id: `${name}-${n}` }, kind);
  console.log(`added ${name}-${n}`);
  await sleep(15);
}
while (drains && await queue.getJobCountByTypes('waiting', 'active', 'delayed', 'prioritized') > 0) await sleep(100);
await worker.close();
await queue.close();
