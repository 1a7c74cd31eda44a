// A fake Docker daemon: an HTTP server that sends scripted responses and records the requests.
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import Docker from 'dockerode';
import type { Engine } from '../src/engine/engine.js';

export type RecordedRequest = {
  /** The method and path, without the query, such as "POST /build". */
  readonly route: string;
  readonly query: Readonly<Record<string, string>>;
  readonly body: Buffer;
  readonly isBodyComplete: boolean;
};

export type FakeResponse =
  | { readonly status?: number; readonly json: unknown }
  /** A stream of JSON lines, as sent during a build. */
  | { readonly lines: readonly unknown[] }
  | 'no-response'
  /** Closes the connection before the request body has been read. */
  | 'disconnect';

/** The part of `docker info` that reveals containerd's image store. */
export const containerdInfo = { DriverStatus: [['driver-type', 'io.containerd.snapshotter.v1']] };

export class FakeEngine implements AsyncDisposable {
  readonly requests: RecordedRequest[] = [];
  /** The number of accepted connections, including those without a request. */
  connectionCount = 0;
  readonly engine: Engine;
  readonly #server: ReturnType<typeof createServer>;

  private constructor(server: ReturnType<typeof createServer>, port: number) {
    this.#server = server;
    this.engine = {
      docker: new Docker({ protocol: 'http', host: '127.0.0.1', port }),
      address: `tcp://127.0.0.1:${port}`,
      version: '20.10.0',
      apiVersion: '1.41',
      isPodman: false,
      isLocal: false,
    };
  }

  /** `responses` is keyed by "METHOD /path", optionally followed by "?path=...". Any other request gets a 404, except `GET /info`. */
  static async start(responses: Readonly<Record<string, FakeResponse>>): Promise<FakeEngine> {
    const server = createServer();
    // Disable the idle timeout, so that only the client closes connections.
    server.keepAliveTimeout = 0;
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const fake = new FakeEngine(server, (server.address() as AddressInfo).port);
    server.on('connection', () => (fake.connectionCount += 1));
    server.on('request', (request: IncomingMessage, response: ServerResponse) => {
      void fake.#handleRequest(request, response, { 'GET /info': { json: {} }, ...responses });
    });
    return fake;
  }

  get routes(): readonly string[] {
    return this.requests.map(({ route }) => route);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    this.#server.close();
    await once(this.#server, 'close');
  }

  async #handleRequest(
    request: IncomingMessage,
    response: ServerResponse,
    responses: Readonly<Record<string, FakeResponse>>,
  ): Promise<void> {
    const url = new URL(request.url ?? '/', 'http://engine');
    const route = `${request.method ?? ''} ${decodeURIComponent(url.pathname)}`;
    if (responses[route] === 'disconnect') {
      request.socket.destroy();
      return;
    }
    const chunks: Buffer[] = [];
    let isBodyComplete = true;
    try {
      for await (const chunk of request) chunks.push(chunk as Buffer);
    } catch {
      isBodyComplete = false;
    }
    const query = Object.fromEntries(url.searchParams);
    this.requests.push({ route, query, body: Buffer.concat(chunks), isBodyComplete });
    const reply = responses[`${route}?path=${query['path'] ?? ''}`] ??
      responses[route] ?? { status: 404, json: { message: `no response for ${route}` } };
    if (reply === 'no-response' || reply === 'disconnect') return;
    if ('lines' in reply) {
      response.writeHead(200, { 'content-type': 'application/json' });
      response.end(reply.lines.map((line) => `${JSON.stringify(line)}\r\n`).join(''));
      return;
    }
    response.writeHead(reply.status ?? 200, { 'content-type': 'application/json' });
    response.end(reply.json === undefined ? '' : JSON.stringify(reply.json));
  }
}
