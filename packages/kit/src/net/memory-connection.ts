// An in-process connection, used to pass a request to Node's HTTP/1.1 server.
import { duplexPair } from 'node:stream';
import type { Duplex } from 'node:stream';

/**
 * Returns the client end and the server end. Unlike with a bare `duplexPair`, each end is destroyed
 * when the other one aborts.
 */
export function createMemoryConnection(): readonly [clientEnd: Duplex, serverEnd: Duplex] {
  const [clientEnd, serverEnd] = duplexPair();
  clientEnd.once('close', () => serverEnd.destroy());
  serverEnd.once('close', () => {
    if (!serverEnd.writableFinished) clientEnd.destroy();
  });
  return [clientEnd, serverEnd];
}
