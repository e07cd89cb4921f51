// Runs rate-limiter-flexible concurrently on one key, with ioredis and node-redis at each port. Usage: node limiter.mjs PORT...
import assert from 'node:assert/strict';
import Redis from 'ioredis';
import { createClient } from 'redis';
import flexible from 'rate-limiter-flexible';

const limiters = [];
for (const port of process.argv.slice(2).map(Number)) {
  const [address, limit] = [{ host: '127.0.0.1', port }, { points: 100, duration: 3600 }];
  limiters.push(new flexible.RateLimiterRedis({ ...limit, storeClient: new Redis(address) }));
  limiters.push(new flexible.RateLimiterRedis({ ...limit, storeClient: await createClient({ socket: address }).connect(), useRedisPackage: true }));
}

const tries = await Promise.allSettled(limiters.flatMap(limiter => Array.from({ length: 50 }, () => limiter.consume('ann'))));
for (const { reason } of tries) if (reason instanceof Error) throw reason;

for (const limiter of limiters) {
  assert.equal((await limiter.get('ann')).consumedPoints, tries.length);
  assert.equal((await limiter.penalty('bob', 5)).remainingPoints, 95);
  assert.equal((await limiter.reward('bob', 2)).remainingPoints, 97);
  await limiter.block('bob', 600);
  await assert.rejects(limiter.consume('bob'), refusal => refusal.msBeforeNext > 0 && refusal.msBeforeNext <= 600_000);
  assert.ok(await limiter.delete('bob'));
  await limiter.client.quit();
}
console.log(`${tries.filter(one => one.status === 'fulfilled').length} of ${tries.length} let through`);
