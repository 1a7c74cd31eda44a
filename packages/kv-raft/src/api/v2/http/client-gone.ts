// Detects when an HTTP client has disconnected.
import type { IncomingMessage, ServerResponse } from 'node:http';

/**
 * Calls `callback`, possibly more than once, when the response closes or the client closes its side
 * of the connection.
 */
export function onClientDisconnect(
  request: IncomingMessage,
  response: ServerResponse,
  callback: () => void,
): void {
  const { socket } = request;
  // Like Go's CloseNotifier, treat a half-closed connection as a disconnect.
  if (socket.readableEnded) callback();
  else socket.once('end', callback);
  response.on('close', () => {
    socket.off('end', callback);
    callback();
  });
  request.on('error', callback);
}
