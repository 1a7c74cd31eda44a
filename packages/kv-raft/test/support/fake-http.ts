// An HTTP server with scripted responses, which records the requests that it receives.
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { once } from 'node:events';

export type FakeResponse = {
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
};
export type FakeHttp = AsyncDisposable & {
  readonly url: string;
  /** Each request as "METHOD path body", in order. */
  readonly requests: string[];
};

/**
 * Starts the server. `respond` receives each request as "METHOD path body". If it returns
 * undefined, the request gets no response.
 */
export async function startFakeHttp(
  respond: (requestLine: string) => FakeResponse | undefined,
): Promise<FakeHttp> {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    void (async () => {
      let body = '';
      for await (const chunk of request) body += (chunk as Buffer).toString('utf8');
      const line = `${request.method ?? ''} ${request.url ?? ''} ${body}`.trim();
      requests.push(line);
      const scripted = respond(line);
      if (scripted === undefined) return;
      response.writeHead(scripted.status ?? 200, scripted.headers);
      response.end(scripted.body);
    })();
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests,
    async [Symbol.asyncDispose]() {
      server.close();
      server.closeAllConnections();
      await once(server, 'close');
    },
  };
}
