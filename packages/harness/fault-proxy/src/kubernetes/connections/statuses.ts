// The error responses that the proxy sends on behalf of an API server, with the server's own wording.
import { STATUS_CODES } from 'node:http';
import type { ServerResponse } from 'node:http';
import { markAsInjected } from '../../requests/types.js';
import type { ApiRequest } from '../requests/api-request.js';

export type Status = {
  readonly code: number;
  readonly reason: string;
  readonly message: string;
  readonly details?: { readonly retryAfterSeconds: number };
};

export const unavailableStatus: Status = {
  code: 503,
  reason: 'ServiceUnavailable',
  message: 'the server is currently unable to handle the request',
};
export const tooManyRequestsStatus: Status = {
  code: 429,
  reason: 'TooManyRequests',
  message: 'Too many requests, please try again later.',
  details: { retryAfterSeconds: 1 },
};
export const unauthorizedStatus: Status = {
  code: 401,
  reason: 'Unauthorized',
  message: 'Unauthorized',
};

/** Responds with a Status object. It is always JSON, which clients accept whichever content type they requested. */
export function sendStatus(response: ServerResponse, status: Status): void {
  const { code, details } = status;
  const retryHeader = details && { 'retry-after': String(details.retryAfterSeconds) };
  response.writeHead(code, { 'content-type': 'application/json', ...retryHeader });
  response.end(`${JSON.stringify(toStatusObject(status))}\n`);
}

export function sendInjectedStatus(response: ServerResponse, status: Status): void {
  sendStatus(response, { ...status, message: markAsInjected(status.message) });
}

/** Creates the 410 error for a watch that starts at a resource version before `oldest`. */
export function createExpiredStatus({ query }: ApiRequest, oldest: bigint): Status {
  const message = `too old resource version: ${query.get('resourceVersion') ?? ''} (${oldest})`;
  return { message, reason: 'Expired', code: 410 };
}

/**
 * Encodes the ERROR event that ends a watch. The protobuf form omits the length prefix that it
 * would have in an HTTP body.
 */
export function encodeErrorEvent(status: Status, encoding: 'json' | 'protobuf'): Buffer {
  if (encoding === 'json') {
    return Buffer.from(`${JSON.stringify({ type: 'ERROR', object: toStatusObject(status) })}\n`);
  }
  const { message, reason, code } = status;
  // These are the Status, Unknown and WatchEvent messages of k8s.io/apimachinery.
  const metadata = encodeField(1, encodeField(1), encodeField(2), encodeField(3));
  const texts = [encodeField(2, 'Failure'), encodeField(3, message), encodeField(4, reason)];
  const raw = encodeField(2, metadata, ...texts, encodeVarint(6 << 3), encodeVarint(code));
  const unknown = [
    encodeField(1, encodeField(1, 'v1'), encodeField(2, 'Status')),
    raw,
    encodeField(3),
    encodeField(4),
  ];
  return Buffer.concat([
    encodeField(1, 'ERROR'),
    encodeField(2, encodeField(1, 'k8s\0', ...unknown)),
  ]);
}

/** Encodes a length-delimited protobuf field. */
function encodeField(number: number, ...parts: readonly (Buffer | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([encodeVarint((number << 3) | 2), encodeVarint(content.length), content]);
}

function encodeVarint(value: number): Buffer {
  if (value < 128) return Buffer.of(value);
  return Buffer.concat([Buffer.of((value & 127) | 128), encodeVarint(value >>> 7)]);
}

function toStatusObject(status: Status): object {
  return { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', ...status };
}

export function summarizeResponse({ verb }: ApiRequest, code: number): string {
  if (code === 409 && verb === 'create') return '409 Already Exists';
  if (code >= 300) return `${code} ${STATUS_CODES[code] ?? ''}`.trim();
  const summaries = { get: 'found', list: 'listed', watch: 'watching', create: 'created' };
  return verb in summaries ? summaries[verb as keyof typeof summaries] : 'taken';
}
