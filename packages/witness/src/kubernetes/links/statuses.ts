// The witness gives these answers in place of an API server, in the server's own words.
import { STATUS_CODES } from 'node:http';
import type { ServerResponse } from 'node:http';
import { marked } from '../../names/seen.js';
import type { Asked } from '../names/requests.js';

type Status = {
  readonly code: number;
  readonly reason: string;
  readonly message: string;
  readonly details?: { readonly retryAfterSeconds: number };
};

export const unavailable: Status = {
  code: 503,
  reason: 'ServiceUnavailable',
  message: 'the server is currently unable to handle the request',
};
export const tooMany: Status = {
  code: 429,
  reason: 'TooManyRequests',
  message: 'Too many requests, please try again later.',
  details: { retryAfterSeconds: 1 },
};
export const unauthorized: Status = { code: 401, reason: 'Unauthorized', message: 'Unauthorized' };

/** Clients read JSON whatever they have asked for. */
export function answerWith(response: ServerResponse, status: Status): void {
  const { code, details } = status;
  const retry = details && { 'retry-after': String(details.retryAfterSeconds) };
  response.writeHead(code, { 'content-type': 'application/json', ...retry });
  response.end(`${JSON.stringify(objectOf(status))}\n`);
}

/** The same for a fault, whose message says that it was injected. */
export function inject(response: ServerResponse, status: Status): void {
  answerWith(response, { ...status, message: marked(status.message) });
}

/** A watch begins all the same, and its only event is the error. */
export function answerExpired(response: ServerResponse, { query }: Asked, oldest: bigint): void {
  const message = `too old resource version: ${query.get('resourceVersion') ?? ''} (${oldest})`;
  const object = objectOf({ code: 410, reason: 'Expired', message });
  response.writeHead(200, { 'content-type': 'application/json' });
  response.end(`${JSON.stringify({ type: 'ERROR', object })}\n`);
}

function objectOf(status: Status): object {
  return { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', ...status };
}

/** An answer in a few words. */
export function answerOf({ verb }: Asked, code: number): string {
  if (code === 409 && verb === 'create') return '409 Already Exists';
  if (code >= 300) return `${code} ${STATUS_CODES[code] ?? ''}`.trim();
  const words = { get: 'found', list: 'listed', watch: 'watching', create: 'created' };
  return verb in words ? words[verb as keyof typeof words] : 'taken';
}
