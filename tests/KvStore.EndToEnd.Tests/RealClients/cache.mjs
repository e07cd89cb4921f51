// node-redis's client-side cache at one node, while another client writes at a second node: node cache.mjs PORT PORT
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { BasicClientSideCache, createClient } from 'redis';

const [here, there] = process.argv.slice(2).map(port => ({ host: '127.0.0.1', port: Number(port) }));
const cache = new BasicClientSideCache();
const reader = await createClient({ socket: here, RESP: 3, clientSideCache: cache }).connect();
const writer = await createClient({ socket: there }).connect();

// Runs a change, and waits until the cache has dropped what the read returned before it.
async function invalidated(read, change) {
  const before = await read();
  const dropped = once(cache, 'invalidate');
  await change();
  await dropped;
  assert.notDeepEqual(await read(), before);
}

for (let i = 0; i < 100; i++) {
  await reader.set('own', `${i}`);
  assert.deepEqual([await reader.get('own'), await reader.get('own')], [`${i}`, `${i}`]);
}
assert.ok(cache.stats().hitCount >= 50, `only ${cache.stats().hitCount} of 100 repeated reads came from the cache`);
await reader.del('own');

await invalidated(() => reader.get('string'), () => writer.set('string', 'v'));
await invalidated(() => reader.hGetAll('hash'), () => writer.hSet('hash', 'f', 'v'));
await invalidated(() => reader.hGetAll('hash'), () => writer.flushDb());

// Only the invalidation at its expiry removes this value from the cache. After a stall, even the first read may be too late.
const began = performance.now();
await writer.set('expiring', 'v', { PX: 1000 });
for (;;) {
  const dropped = once(cache, 'invalidate');
  if (await reader.get('expiring') === null) break;
  await dropped;
}
assert.ok(performance.now() - began > 900, 'the value was gone before its expiry');
await Promise.all([reader.close(), writer.close()]);
console.log('ok');
