// A proxy for etcd's v2 API, with one bug that the failover suite finds. See the guide "Hack on a component".
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { setTimeout } from 'node:timers/promises';

const { ETCD_INITIAL_CLUSTER, ETCD_LISTEN_CLIENT_URLS, ETCD_PROXY_REFRESH_INTERVAL } = process.env;
let peers = ETCD_INITIAL_CLUSTER.split(',').map((entry) => entry.split('=')[1]);
let endpoints = [];

/** Takes the member list from the first peer that responds. */
async function refresh() {
  for (const peer of peers) {
    try {
      const response = await fetch(`${peer}/members`, { signal: AbortSignal.timeout(1000) });
      const members = await response.json();
      endpoints = members.flatMap(({ clientURLs }) => clientURLs?.[0] ?? []);
      peers = members.map(({ peerURLs }) => peerURLs[0]);
      return;
    } catch (error) {
      console.log(`no member list from ${peer}: ${error.message}`);
    }
  }
}

async function forward(incoming, outgoing) {
  const { url: path, method, headers } = incoming;
  if (path === '/v2/config/local/proxy') return outgoing.end(JSON.stringify({ endpoints }));
  const body = await buffer(incoming);
  for (const endpoint of endpoints) {
    const upstream = request(endpoint, { path, method, headers });
    outgoing.on('close', () => upstream.destroy());
    try {
      const [response] = await once(upstream.end(body), 'response');
      outgoing.writeHead(response.statusCode, response.headers).flushHeaders();
      return await pipeline(response, outgoing).catch(() => {});
    } catch (error) {
      if (outgoing.destroyed) return;
      console.log(`${method} ${path} failed at ${endpoint}: ${error.message}`);
      // The bug: the loop goes on, although the member may have applied this request.
    }
  }
  outgoing.writeHead(502).end('no response from a member\n');
}

await refresh();
for (const url of ETCD_LISTEN_CLIENT_URLS.split(',')) {
  const { hostname, port } = new URL(url);
  createServer((incoming, outgoing) => {
    forward(incoming, outgoing).catch(() => outgoing.destroy());
  }).listen(Number(port), hostname);
}
for (;;) {
  await setTimeout(endpoints.length === 0 ? 1000 : Number(ETCD_PROXY_REFRESH_INTERVAL ?? 30_000));
  await refresh();
}
