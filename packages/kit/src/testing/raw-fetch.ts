// An HTTP client for tests that need to set headers which `fetch()` does not allow.
import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';

export type RawResponse = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
};

export async function rawFetch(
  url: string,
  options: {
    readonly method?: string;
    readonly headers?: Readonly<Record<string, string | string[]>>;
    /** Replaces the URL's path, and is sent verbatim. */
    readonly path?: string;
    /** A Unix socket to connect to instead of the URL's host and port. */
    readonly socketPath?: string;
    readonly body?: string | Buffer;
  } = {},
): Promise<RawResponse> {
  const { method = 'GET', headers = {}, body, ...requestOptions } = options;
  const clientRequest = request(url, { method, headers, agent: false, ...requestOptions });
  clientRequest.end(body);
  const [response] = (await once(clientRequest, 'response')) as [IncomingMessage];
  return {
    status: response.statusCode ?? 0,
    headers: response.headers,
    body: await text(response),
  };
}
