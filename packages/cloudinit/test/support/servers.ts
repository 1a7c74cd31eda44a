// A fake metadata service on the loopback address, with a canned response for each path.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';

/** A response body, or a status code with no body. */
export type CannedResponse = string | Buffer | number;

export type LocalService = {
  /** The base URL, with a trailing slash. */
  readonly baseUrl: string;
  /** The requested paths, in order. */
  readonly requestedPaths: readonly string[];
  [Symbol.asyncDispose](): Promise<void>;
};

/** Starts an HTTP server that serves the given responses, and 404 for any other path. */
export async function startLocalService(
  responses:
    | Readonly<Record<string, CannedResponse>>
    | ((path: string, request: IncomingMessage) => CannedResponse | undefined),
): Promise<LocalService> {
  const requestedPaths: string[] = [];
  const server = createServer((request, response) => {
    const path = request.url ?? '';
    requestedPaths.push(path);
    const configured = typeof responses === 'function' ? responses(path, request) : responses[path];
    const canned = configured ?? 404;
    if (typeof canned === 'number') response.writeHead(canned).end();
    else response.end(canned);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    baseUrl: `http://127.0.0.1:${port}/`,
    requestedPaths,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  };
}
