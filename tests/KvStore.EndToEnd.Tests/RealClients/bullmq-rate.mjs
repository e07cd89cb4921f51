// Prints the jobs per second of BullMQ for each round, with the default prefix and with a tag, for ./kv bench.
// Each job adds another, so the queue keeps its length. Usage: node bullmq-rate.mjs WAITING WARMUP ROUNDS SECONDS PORT...
import { setTimeout } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import Redis from 'ioredis';

const [waiting, warmUp, rounds, seconds, ...ports] = process.argv.slice(2).map(Number);
const connections = ports.map(port => ({ host: '127.0.0.1', port }));
const fail = error => { console.error(error); process.exit(1); };

// Copies one job with plain commands, because adding all of them would take longer than the measurement.
async function fill(prefix) {
  const [queue, redis] = [new Queue('rate', { connection: connections[0], prefix }).on('error', fail), new Redis(connections[0])];
  const fields = await redis.hgetall(queue.toKey((await queue.add('job', {})).id));
  for (let left = waiting - 1; left > 0; left -= 500) {
    const length = Math.min(left, 500), last = await redis.incrby(queue.toKey('id'), length);
    const ids = Array.from({ length }, (_, i) => last - length + 1 + i);
    await Promise.all(ids.map(id => redis.hset(queue.toKey(id), fields)));
    await Promise.all(ids.map(id => redis.xadd(queue.toKey('events'), '*', 'event', 'waiting', 'jobId', id)));
    await redis.lpush(queue.toKey('wait'), ids);
  }
  await redis.quit();
  return queue;
}

async function rate(queue, duration) {
  let completed = 0;
  const workers = connections.map(connection =>
    new Worker('rate', async () => { await queue.add('job', {}); }, { connection, prefix: queue.opts.prefix })
      .on('completed', () => completed++).on('failed', (_, error) => fail(error)).on('error', fail));
  await new Promise(resolve => workers.forEach(worker => worker.once('completed', resolve)));
  const [before, began] = [completed, performance.now()];
  await setTimeout(1000 * duration);
  const result = 1000 * (completed - before) / (performance.now() - began);
  await Promise.all(workers.map(worker => worker.close()));
  return result.toFixed(1);
}

const queues = [await fill('bull'), await fill('{bull}')];
for (const queue of queues) await rate(queue, warmUp / 2);
for (let round = 0; round < rounds; round++) console.log(await rate(queues[0], seconds), await rate(queues[1], seconds));
for (const queue of queues) {
  if (await queue.getJobCountByTypes('waiting', 'active') !== waiting) fail(`${queue.opts.prefix} has lost or gained jobs`);
  await queue.close();
}
