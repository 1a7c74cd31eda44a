// Serves index.html, and counts its visits in etcd, so that the count survives the loss of this machine.
// It also keeps orders in a file: POST /orders?id=1 adds one, and GET /orders lists them.
// An edit of the page shows at once. After an edit of this file, run:
//
//     corral exec w1 -n app -- systemctl restart app
import { mkdir, open, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { hostname } from 'node:os';

const visitsUrl = `${process.env.ETCDCTL_ENDPOINTS}/v2/keys/visits`;
const ordersPath = '/var/lib/app/orders';

await mkdir('/var/lib/app', { recursive: true });
const ordersFile = await open(ordersPath, 'a');

async function renderPage() {
  await fetch(visitsUrl, { method: 'POST' });
  const { node } = await (await fetch(`${visitsUrl}?quorum=true`)).json();
  const template = await readFile(new URL('index.html', import.meta.url), 'utf8');
  return template.replace('$node', hostname()).replace('$visits', node.nodes.length);
}

async function addOrder(query) {
  // A record of 64 bytes never spans two blocks, so a full disk cannot cut it short.
  await ordersFile.write(`${Number(query.get('id'))}\n`.padStart(64));
  if (query.get('fsync') !== 'off') await ordersFile.sync();
}

async function listOrders() {
  return (await readFile(ordersPath, 'utf8')).match(/\d+\n/g)?.join('');
}

const routes = { 'GET /': renderPage, 'POST /orders': addOrder, 'GET /orders': listOrders };

createServer((request, response) => {
  const [path, query] = request.url.split('?');
  const route = routes[`${request.method} ${path}`];
  if (route === undefined) return void response.writeHead(404).end();
  route(new URLSearchParams(query)).then(
    (body) => response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(body),
    (error) => response.writeHead(503).end(`${error}\n`),
  );
}).listen(8000, process.env.HOST);
