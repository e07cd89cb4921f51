// Runs each kind of BullMQ job with the default prefix, and a worker at each port. Usage: node bullmq-defaults.mjs PORT...
import assert from 'node:assert/strict';
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq';

const nodes = process.argv.slice(2).map(port => ({ connection: { host: '127.0.0.1', port: Number(port) } }));
const ran = [];
async function run(job) {
  if (job.attemptsMade + 1 < job.opts.attempts) throw new Error('not yet');
  ran.push(job.id);
  return job.name === 'sum' ? Object.values(await job.getChildrenValues()).reduce((a, b) => a + b) : job.data.n ** 2;
}
const [queue, flows] = [new Queue('jobs', nodes[0]), new FlowProducer(nodes[0])];
const events = new QueueEvents('jobs', { ...nodes.at(-1), lastEventId: '0' });
const all = [...nodes.map(node => new Worker('jobs', run, node)), events, flows, queue];
for (const part of all) part.setMaxListeners(0).on('error', error => { console.error(error); process.exit(1); });

const square = (n, opts) => ({ name: 'square', queueName: 'jobs', data: { n }, opts });
const jobs = await queue.addBulk(Array.from({ length: 12 }, (_, n) => square(n)));
for (const options of [{}, { delay: 100 }, { priority: 3 }, { attempts: 2 }, { attempts: 2, backoff: 50 }, { lifo: true }])
  jobs.push(await queue.add('square', { n: jobs.length }, options));
const flow = await flows.add({ name: 'sum', queueName: 'jobs', children: [square(3), square(4)] });

assert.deepEqual(await Promise.all(jobs.map(job => job.waitUntilFinished(events))), jobs.map((_, n) => n * n));
assert.equal(await flow.job.waitUntilFinished(events), 25);
assert.deepEqual([ran.length, new Set(ran).size, await queue.getCompletedCount()], Array(3).fill(jobs.length + 3));
assert.equal(await queue.getJobCountByTypes('waiting', 'active', 'delayed', 'prioritized', 'failed'), 0);
await queue.obliterate();
assert.equal(await queue.getJob(jobs[0].id), undefined);
await Promise.all(all.map(part => part.close()));
console.log('ok');
