// Whether a client of HTTP still waits for its answer.
import type { IncomingMessage, ServerResponse } from 'node:http';

/** Calls `callback`, maybe more than once, when nobody reads the response any more or will ever say more. */
export function onGone(request: IncomingMessage, response: ServerResponse, tell: () => void): void {
  const { socket } = request;
  // One that says no more has most likely gone, and waits for nothing. (Go's CloseNotifier)
  if (socket.readableEnded) tell();
  else socket.once('end', tell);
  response.on('close', () => {
    socket.off('end', tell);
    tell();
  });
  request.on('error', tell);
}
