// A raw HTTP client for tests. The request path and the response headers are exactly as on the
// wire. Each request uses a new socket unless an agent is given.
import { request as httpRequest } from 'node:http';
import type { Agent, IncomingMessage } from 'node:http';

export type RawRequest = {
  readonly method: string;
  /** Sent verbatim, without encoding or normalization. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
  /** An agent for reusing connections. Without one, each request opens a new connection. */
  readonly agent?: Agent;
};

export type RawResponse = {
  readonly status: number;
  /** Header names are lowercase. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: string;
};

export async function sendRawRequest(baseUrl: string, options: RawRequest): Promise<RawResponse> {
  const response = await openRawRequest(baseUrl, options);
  return readResponse(response);
}

/** Sends a request and resolves when the response headers arrive. The caller must read or destroy the body. */
export function openRawRequest(baseUrl: string, options: RawRequest): Promise<IncomingMessage> {
  const { hostname, port } = new URL(baseUrl);
  const headers: Record<string, string | number> = { ...options.headers };
  if (options.body !== undefined) headers['Content-Length'] = Buffer.byteLength(options.body);
  return new Promise((resolve, reject) => {
    const request = httpRequest({
      host: hostname,
      port,
      method: options.method,
      path: options.path,
      headers,
      agent: options.agent ?? false,
    });
    request.on('response', resolve);
    request.on('error', reject);
    request.end(options.body);
  });
}

export async function readResponse(response: IncomingMessage): Promise<RawResponse> {
  const chunks: Buffer[] = [];
  for await (const chunk of response) chunks.push(chunk as Buffer);
  return {
    status: response.statusCode ?? 0,
    headers: response.headers as Record<string, string | undefined>,
    body: Buffer.concat(chunks).toString('utf8'),
  };
}
