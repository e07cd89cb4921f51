// record-restore.mjs PORT NODE_PORT: passes requests to a node, and prints the responses to those of kv restore.
// Their bodies are in the wire format, so only kv can send them.
import { createServer, request } from 'node:http';
import { buffer } from 'node:stream/consumers';

const [port, nodePort] = process.argv.slice(2).map(Number);

createServer((asked, answer) => {
  const { method, url, headers } = asked;
  asked.pipe(request({ host: '127.0.0.1', port: nodePort, method, path: url, headers }, async response => {
    const body = await buffer(response);
    if (url.startsWith('/v1/restore')) console.log(`${method} ${url} ${response.statusCode} ${body}`);
    answer.writeHead(response.statusCode, response.headers).end(body);
  }));
}).listen(port, '127.0.0.1');
