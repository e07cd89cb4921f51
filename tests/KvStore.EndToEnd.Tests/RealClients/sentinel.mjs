// ioredis in Sentinel mode, for SentinelClientsSpec. Arguments: CA USER PASSWORD PORT... It prints ok after each write.
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import Redis from "ioredis";

const [ca, username, password, ...ports] = process.argv.slice(2);
const tls = { ca: readFileSync(ca) };
const redis = new Redis({
  name: "mymaster", sentinels: ports.map(port => ({ host: "127.0.0.1", port: Number(port) })), username, password, tls,
  sentinelUsername: username, sentinelPassword: password, sentinelTLS: tls, enableTLSForSentinelMode: true,
});
redis.on("error", error => console.log(error.message));
for (;; await setTimeout(100)) console.log(await redis.incr("node").then(() => "ok", error => error.message));
