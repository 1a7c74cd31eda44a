// Tunnels an upgraded connection byte for byte, as exec, attach, port-forward and logs require.
import { ServerResponse } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { pipeline } from 'node:stream';
import type { ApiServerClient, ForwardedRequest } from './api-server-client.js';
import { getEndToEndHeaders } from './headers.js';

export type Upgrade = {
  readonly request: IncomingMessage;
  /** Data that the client sent after the request headers. */
  readonly head: Buffer;
  /** Used to respond with any status other than 101. Finishing it closes the connection. */
  readonly response: ServerResponse;
};

/**
 * Creates a response object for an upgrade request. This is needed because Node's HTTP server stops managing
 * the socket of such a request.
 */
export function createUpgrade(request: IncomingMessage, head: Buffer): Upgrade {
  const { socket } = request;
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  response.once('finish', () => socket.end());
  socket.on('drain', () => response.emit('drain'));
  return { request, head, response };
}

export function tunnel(
  { request, head, response }: Upgrade,
  forwarded: ForwardedRequest,
  apiServer: ApiServerClient,
): void {
  const { socket: client, headers } = request;
  const upgrade = { connection: 'Upgrade', upgrade: headers.upgrade };
  const outgoing = httpsRequest(apiServer.buildRequestOptions(forwarded, upgrade)).end();
  outgoing.on('error', () => client.destroy());
  outgoing.on('response', (rejection) => {
    response.writeHead(rejection.statusCode ?? 0, getEndToEndHeaders(rejection));
    pipeline(rejection, response, () => undefined);
  });
  outgoing.on(
    'upgrade',
    ({ statusCode, statusMessage, rawHeaders }, server, serverHead: Buffer) => {
      const lines = rawHeaders.map((text, i) => (i % 2 === 0 ? `${text}: ` : `${text}\r\n`));
      client.write(`HTTP/1.1 ${statusCode} ${statusMessage}\r\n${lines.join('')}\r\n`, 'latin1');
      client.write(serverHead);
      server.write(head);
      server
        .on('error', () => client.destroy())
        .pipe(client)
        .pipe(server);
      if (client.destroyed) server.destroy();
      client.once('close', () => server.destroy());
    },
  );
}
