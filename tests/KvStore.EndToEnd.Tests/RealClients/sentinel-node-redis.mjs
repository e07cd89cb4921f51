// node-redis in Sentinel mode, for SentinelClientsSpec. Arguments: CA USER PASSWORD PORT... It prints ok after each write, and
// heard after each message. With TIMEOUTS=on, it has the settings of docs/clients/sentinel.md.
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { createSentinel } from "redis";

const [ca, username, password, ...ports] = process.argv.slice(2);
const socket = { tls: true, ca: readFileSync(ca) };
const login = { username, password, socket };
const timeouts = { pingInterval: 500, socket: { ...socket, connectTimeout: 1500, socketTimeout: 1500 } };

function connect() {
  const redis = createSentinel({
    name: "mymaster", sentinelRootNodes: ports.map(port => ({ host: "127.0.0.1", port: Number(port) })),
    nodeClientOptions: login, sentinelClientOptions: { ...login, ...(process.env.TIMEOUTS === "on" ? timeouts : {}) },
  });
  return redis.on("error", error => console.log(`${error}`)).connect();
}

// The subscriber has its own client, so that no failed write makes it look for the master.
await (await connect()).subscribe("news", () => console.log("heard"));
const redis = await connect();
for (;; await setTimeout(100)) console.log(await redis.incr("node-redis").then(() => "ok", error => error.message));
