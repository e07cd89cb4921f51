// ioredis in Sentinel mode, for SentinelClientsSpec. Arguments: CA USER PASSWORD PORT... It prints ok after each write, and
// heard after each message. With TIMEOUTS=on, it has the settings of docs/clients/sentinel.md.
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import Redis from "ioredis";

const [ca, username, password, ...ports] = process.argv.slice(2);
const tls = { ca: readFileSync(ca) };
const timeouts = { failoverDetector: true, connectTimeout: 1500, sentinelCommandTimeout: 1500 };

function connect() {
  const redis = new Redis({
    name: "mymaster", sentinels: ports.map(port => ({ host: "127.0.0.1", port: Number(port) })), username, password, tls,
    sentinelUsername: username, sentinelPassword: password, sentinelTLS: tls, enableTLSForSentinelMode: true,
    ...(process.env.TIMEOUTS === "on" ? timeouts : {}),
  });
  return redis.on("error", error => console.log(error.message));
}

await connect().on("message", () => console.log("heard")).subscribe("news");
const redis = connect();
for (;; await setTimeout(100)) console.log(await redis.incr("node").then(() => "ok", error => error.message));
