// Switches a connection to another protocol after an HTTP/1.1 request. Node's 'upgrade' event is
// not used: once it has a listener, every request with an Upgrade header goes there and loses its
// body. Java's HTTP client sends ordinary requests with that header, and expects it to be ignored.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

const switchingProtocols = 101;

/** Whether a request is a WebSocket handshake (RFC 6455, 4.2.1). */
export function isWebSocketRequest({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  const hasToken = (list: string | undefined, token: string): boolean =>
    list?.split(',').some((item) => item.trim().toLowerCase() === token) === true;
  return hasToken(headers.connection, 'upgrade') && hasToken(headers.upgrade, 'websocket');
}

/**
 * Takes the connection of a bodyless request away from Node's server, so that further input goes
 * only to new 'data' listeners. The server regards the response as pending until the connection
 * closes. If `headers` is given, first sends a 101 response with exactly those headers.
 */
export function hijackConnection(
  { socket }: IncomingMessage,
  response: ServerResponse,
  headers?: Readonly<Record<string, string>>,
): Socket {
  socket.removeAllListeners('data');
  if (headers !== undefined) {
    for (const name of response.getHeaderNames()) response.removeHeader(name);
    response.sendDate = false;
    response.writeHead(switchingProtocols, headers);
    response.flushHeaders();
  }
  return socket;
}
