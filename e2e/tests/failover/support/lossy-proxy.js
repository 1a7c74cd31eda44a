// A proxy in front of a node's etcd. Of the writes to a reboot lock, it alternately loses the request
// and the response, so its client never learns an outcome. Usage: node lossy-proxy.js ADDRESS
import { createServer, request } from 'node:http';

const host = process.argv[2];
let writeCount = 0;

createServer((incoming, outgoing) => {
  const { method, url: path = '', headers } = incoming;
  const isLockWrite = method === 'PUT' && path.includes('/semaphore');
  const disconnect = () => void incoming.socket.destroy();
  if (isLockWrite) writeCount += 1;
  if (isLockWrite && writeCount % 2 === 1) {
    incoming.resume().on('end', disconnect);
    return;
  }
  const forwarded = request({ host, port: 2379, method, path, headers, agent: false });
  forwarded.on('error', disconnect).on('response', (response) => {
    if (isLockWrite) return disconnect();
    // A client may take the end of a reused connection as proof that its request was not read.
    outgoing.writeHead(response.statusCode ?? 502, { ...response.headers, connection: 'close' });
    response.on('error', disconnect).pipe(outgoing);
  });
  outgoing.on('close', () => forwarded.destroy());
  incoming.pipe(forwarded);
}).listen(2479, host);
