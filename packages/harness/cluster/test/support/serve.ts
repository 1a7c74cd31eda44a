// Starts an HTTP server that is closed when the test finishes.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { RequestListener, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

export async function serve(
  handler: RequestListener,
): Promise<{ readonly url: string; readonly server: Server; readonly close: () => void }> {
  const server = createServer(handler).listen(0, '127.0.0.1');
  const close = (): void => {
    server.closeAllConnections();
    server.close();
  };
  onTestFinished(close);
  await once(server, 'listening');
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, server, close };
}
