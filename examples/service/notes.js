// A service that saves notes in etcd. PUT /NAME responds with 200 once etcd has stored the note, and
// with 503 if the outcome is unknown.
import { createServer } from 'node:http';

const endpoints = process.env['ETCD_ENDPOINTS'].split(',');

async function put(key) {
  const { ok } = await fetch(`${endpoints[0]}/v3/kv/put`, {
    method: 'POST',
    body: JSON.stringify({ key: btoa(key), value: btoa('saved') }),
    signal: AbortSignal.timeout(3_000),
  });
  if (!ok) throw new Error('etcd rejected the write');
}

createServer(async (request, response) => {
  try {
    await put(`notes${request.url}`);
    response.writeHead(200);
  } catch {
    // Send the next note to another member.
    endpoints.push(endpoints.shift());
    response.writeHead(503);
  }
  response.end();
}).listen(8123, '127.0.0.1');
