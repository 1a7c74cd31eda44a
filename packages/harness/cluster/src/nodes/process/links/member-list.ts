// Serves a member's peer port to a proxy from `--replace`. Such a proxy connects to the URLs in the member list, so
// they are rewritten to those of its node's relays. The server is behind the relay, so link faults apply to it.
import { createServer, get } from 'node:http';
import type { Server } from 'node:http';
import { text } from 'node:stream/consumers';
import type { DialMap } from '@corral/kit';

export function serveMemberList(peerUrl: string, dialMap: DialMap): Server {
  const { hostname, port } = new URL(peerUrl);
  const server = createServer((request, response) => {
    const upstream = get({ hostname, port, path: request.url, agent: false }, (reply) => {
      const { 'content-length': _length, ...headers } = reply.headers;
      const send = (body: string): void => {
        response.writeHead(reply.statusCode ?? 502, headers);
        response.end(body.replace(/(?<=http:\/\/)[\d.]+/g, dialMap));
      };
      text(reply).then(send, () => response.destroy());
    });
    upstream.on('error', () => response.destroy());
    response.on('close', () => upstream.destroy());
  });
  return server.on('error', () => undefined).listen(0, '127.0.0.1');
}
