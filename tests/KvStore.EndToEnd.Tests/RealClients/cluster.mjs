// ioredis in cluster mode, for ClusterClientsSpec. It increments all its keys for each line of input.
// It prints the resulting counts, and the ports of the leaders in its slot map.
import { createInterface } from "node:readline";
import Redis from "ioredis";

const [port, count] = process.argv.slice(2).map(Number);
const cluster = new Redis.Cluster([{ host: "127.0.0.1", port }], { slotsRefreshTimeout: 60_000 });
const keys = Array.from({ length: count }, (_, i) => `ioredis:${i}`);
const distinct = (items) => [...new Set(items)].sort().join(",");

for await (const _ of createInterface({ input: process.stdin })) {
  const counts = await Promise.all(keys.map((key) => cluster.incr(key)));
  console.log(`${distinct(counts)} at ${distinct(cluster.slots.map(([leader]) => leader.split(":")[1]))}`);
}
cluster.disconnect();
