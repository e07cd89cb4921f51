// Runs a socket.io server with the Redis adapter at each port, and one client for each server. Usage: node socket-io.mjs PORT...
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createAdapter } from '@socket.io/redis-adapter';
import { createClient } from 'redis';
import { Server } from 'socket.io';
import { io } from 'socket.io-client';

const MESSAGES = 100;
const sites = [];
for (const port of process.argv.slice(2).map(Number)) {
  const publisher = await createClient({ socket: { host: '127.0.0.1', port } }).connect();
  const subscriber = await publisher.duplicate().connect();
  const http = createServer().listen(0, '127.0.0.1');
  await once(http, 'listening');
  const server = new Server(http, { adapter: createAdapter(publisher, subscriber, { requestsTimeout: 60_000 }) });
  // The adapter does not wait for its subscriptions. This reply follows their confirmations.
  await subscriber.ping();
  const client = io(`http://127.0.0.1:${http.address().port}`);
  const id = sites.length;
  const site = { id, server, client, received: [] };
  client.on('news', text => site.received.push(text)).on('id?', reply => reply(id));
  server.on('connection', socket => socket.join(`room ${id}`));
  await once(client, 'connect');
  sites.push(site);
}

for (const { server } of sites) {
  assert.equal((await server.fetchSockets()).length, sites.length);
  for (let n = 0; n < MESSAGES; n++) server.emit('news', n);
  for (const { id } of sites) server.to(`room ${id}`).emit('news', `for ${id}`);
  // A server's messages arrive in order, so all clients have the news when they have replied.
  assert.deepEqual((await server.timeout(30_000).emitWithAck('id?')).sort(), sites.map(site => site.id));
  for (const { id, received } of sites) assert.deepEqual(received.splice(0), [...Array(MESSAGES).keys(), `for ${id}`]);
}
console.log(`delivered between ${sites.length} servers`);
process.exit();
