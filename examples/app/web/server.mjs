// Serves index.html, and counts its visits in etcd, so that the count survives the loss of this machine.
// An edit of the page shows at once. After an edit of this file, run:
//
//     corral exec w1 -n app -- systemctl restart app
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { hostname } from 'node:os';

const visitsUrl = `${process.env.ETCDCTL_ENDPOINTS}/v2/keys/visits`;

async function renderPage() {
  await fetch(visitsUrl, { method: 'POST' });
  const { node } = await (await fetch(`${visitsUrl}?quorum=true`)).json();
  const template = await readFile(new URL('index.html', import.meta.url), 'utf8');
  return template.replace('$node', hostname()).replace('$visits', node.nodes.length);
}

createServer((request, response) => {
  if (request.url !== '/') return void response.writeHead(404).end();
  renderPage().then(
    (page) => response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page),
    (error) => response.writeHead(503).end(`${error}\n`),
  );
}).listen(8000, process.env.HOST);
