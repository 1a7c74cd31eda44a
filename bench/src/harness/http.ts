// Individual HTTP requests that are not part of the load, such as readiness checks, leader lookups
// and reads of one key.
import { Agent, request } from 'node:http';
import { putRequest, rangeRequest, writeJson } from '@corral/v3-protocol';
import { poll, systemClock } from '@corral/kit';

export type Api = 'v2' | 'v3';

export type HttpResponse = { readonly status: number; readonly text: string };
export type SendRequest = (method: string, url: string, body?: string) => Promise<HttpResponse>;

const formHeaders = { 'Content-Type': 'application/x-www-form-urlencoded' };
const requestTimeoutMs = 8_000;
const readyTimeoutMs = 60_000;
const agent = new Agent({ keepAlive: true });

/** Rejects on a connection error or a timeout, but not on an error status. */
export function sendRequest(
  method: string,
  url: string,
  body?: string,
  options: { readonly agent?: Agent | false; readonly timeoutMs?: number } = {},
): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const headers = body === undefined ? {} : formHeaders;
    const signal = AbortSignal.timeout(options.timeoutMs ?? requestTimeoutMs);
    const httpRequest = request(
      url,
      { method, agent: options.agent ?? agent, headers, signal },
      (response) => {
        let text = '';
        response.setEncoding('utf8');
        response.on('data', (chunk: string) => (text += chunk));
        response.on('error', reject);
        response.on('end', () => resolve({ status: response.statusCode ?? 0, text }));
      },
    );
    httpRequest.on('error', reject);
    httpRequest.end(body);
  });
}

/** Calls `attempt` until it returns a value, ignoring its errors. Rejects after `timeoutMs`. */
export function retryUntil<T>(
  description: string,
  timeoutMs: number,
  attempt: (send: SendRequest) => Promise<T | undefined>,
  signal?: AbortSignal,
): Promise<T> {
  const pollOptions = {
    clock: systemClock,
    intervalMs: 2,
    intervalMaxMs: 5,
    ...(signal && { signal }),
  };
  return poll(() => attempt(sendRequest).catch(() => undefined), {
    ...pollOptions,
    what: description,
    timeoutMs,
  });
}

export async function waitUntilWritable(
  clientUrl: string,
  api: Api = 'v2',
  signal?: AbortSignal,
): Promise<void> {
  const tryWrite = async (send: SendRequest): Promise<true | undefined> => {
    const { status } = await (api === 'v3'
      ? putOverJson(clientUrl, 'ready', '1')
      : send('PUT', `${clientUrl}/v2/keys/ready`, 'value=1'));
    return status < 300 ? true : undefined;
  };
  await retryUntil(`write at ${clientUrl}`, readyTimeoutMs, tryWrite, signal);
}

/** Rejects if the member is not running. */
export async function isLeader(clientUrl: string, api: Api): Promise<boolean> {
  if (api === 'v3') {
    const { text } = await sendRequest('POST', `${clientUrl}/v3/maintenance/status`, '{}');
    const { header, leader } = JSON.parse(text) as Record<string, unknown> & {
      readonly header: { readonly member_id: string };
    };
    return leader === header.member_id;
  }
  const { status, text } = await sendRequest('GET', `${clientUrl}/v2/stats/self`);
  return status === 200 && (JSON.parse(text) as { state: string }).state === 'StateLeader';
}

/** Writes a key through the v3 JSON gateway, which needs no gRPC client. */
export function putOverJson(
  clientUrl: string,
  key: string,
  value: string,
  timeoutMs = requestTimeoutMs,
): Promise<HttpResponse> {
  const body = writeJson(putRequest, { key, value });
  return sendRequest('POST', `${clientUrl}/v3/kv/put`, body, { timeoutMs });
}

export function rangeOverJson(clientUrl: string, key: string): Promise<HttpResponse> {
  return sendRequest('POST', `${clientUrl}/v3/kv/range`, writeJson(rangeRequest, { key }));
}
