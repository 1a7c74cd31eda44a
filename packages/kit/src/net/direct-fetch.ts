// Sends requests to Corral's own nodes and services. `fetch` would send them to the user's proxy if
// NODE_USE_ENV_PROXY=1 is set, and it has no option against that.
import type { Agent, IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { createHttpsAgent } from './https-agent.js';

export type DirectFetchOptions = {
  readonly method?: string;
  readonly body?: string;
  readonly signal?: AbortSignal;
};

/** Idle connections are closed before a Node server closes them, which it does after 5 s. */
const poolOptions = { keepAlive: true, timeout: 4_000 };
const agents: { http?: Agent; https?: Agent } = {};
const statusesWithoutBody = [204, 205, 304];

/** Like `fetch`, but never uses a proxy, and follows no redirect. Rejects with the system error or the abort reason. */
export async function fetchDirectly(
  url: string,
  { body, ...options }: DirectFetchOptions = {},
): Promise<Response> {
  // Load the module on first use, because most programs that import this package do not need it.
  const http = process.getBuiltinModule('node:http');
  const isHttps = url.startsWith('https:');
  const { request } = isHttps ? process.getBuiltinModule('node:https') : http;
  const agent = isHttps
    ? (agents.https ??= createHttpsAgent(poolOptions))
    : (agents.http ??= new http.Agent(poolOptions));
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, { ...options, agent }, resolve)
      .on('error', reject)
      .end(body);
  }).catch((error: unknown) => {
    options.signal?.throwIfAborted();
    throw error;
  });
  const { statusCode: status = 0, headersDistinct } = response;
  const headers = Object.entries(headersDistinct).map(([name, values = []]): [string, string] => [
    name,
    values.join(', '),
  ]);
  if (statusesWithoutBody.includes(status)) {
    response.resume();
    return new Response(null, { status, headers });
  }
  // The stream buffers a small body at once, so a caller that ignores the body does not hold the connection.
  return new Response(Readable.toWeb(response) as ReadableStream<Uint8Array>, { status, headers });
}
