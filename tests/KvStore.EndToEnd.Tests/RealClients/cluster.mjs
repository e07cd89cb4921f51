// ioredis in cluster mode, for ClusterClientsSpec. For each line that it reads it counts each of its keys up.
// It prints the counts that it got, and the ports at which it takes its keys to be.
import { createInterface } from "node:readline";
import Redis from "ioredis";

const [port, count] = process.argv.slice(2).map(Number);
const cluster = new Redis.Cluster([{ host: "127.0.0.1", port }], { slotsRefreshTimeout: 60_000 });
const keys = Array.from({ length: count }, (_, i) => `ioredis:${i}`);
const distinct = (items) => [...new Set(items)].sort().join(",");

for await (const _ of createInterface({ input: process.stdin })) {
  const counts = await Promise.all(keys.map((key) => cluster.incr(key)));
  console.log(`${distinct(counts)} at ${distinct(cluster.slots.map(([home]) => home.split(":")[1]))}`);
}
cluster.disconnect();
