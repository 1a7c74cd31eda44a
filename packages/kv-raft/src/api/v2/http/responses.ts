// Builds and sends v2 HTTP responses, and maps error codes to messages and statuses.
import type { ServerResponse } from 'node:http';
import type { StoreError } from '@corral/v2-store';
import { storeErrorMessages } from '@corral/v2-store';
import type { Backend, RequestFailure } from '../../../member/common/backend.js';
import { toGoJsonString } from '../encoding/json.js';
import { toClientKey } from '../encoding/render.js';

/** A v2 API error. As in etcd, `index` is 0 if the request never reached the store. */
export type ApiError = {
  readonly code: number;
  readonly cause: string;
  readonly index: number;
  /** Overrides the default HTTP status for `code`. */
  readonly status?: number;
};

/**
 * A complete response. `headers` is a flat list of names and values, without Content-Length and the
 * headers that Node adds.
 */
export type BufferedResponse = {
  readonly status: number;
  readonly headers: string[];
  readonly body: string;
};

/** Messages for the error codes that the server produces. The store defines the others. */
const serverErrorMessages: Readonly<Record<number, string>> = {
  110: 'The request requires user authentication',
  201: 'PrevValue is Required in POST form',
  202: 'The given TTL in POST form is not a number',
  203: 'The given index in POST form is not a number',
  209: 'Invalid field',
  210: 'Invalid POST form',
  211: 'Value provided on refresh',
  212: 'A TTL must be provided on refresh',
  300: 'Raft Internal Error',
};

const statusByCode: Readonly<Record<number, number>> = {
  100: 404,
  101: 412,
  102: 403,
  105: 412,
  108: 403,
  110: 401,
  300: 500,
};

const failureCauses: Readonly<Record<RequestFailure, string>> = {
  E_RAFT_TIMEOUT: 'etcdserver: request timed out',
  E_RAFT_TIMEOUT_LEADER_FAILED:
    'etcdserver: request timed out, possibly due to previous leader failure',
  E_RAFT_TIMEOUT_CONNECTION_LOST: 'etcdserver: request timed out, possibly due to connection lost',
  E_RAFT_NO_LEADER: 'etcdserver: no leader',
  E_RAFT_NEVER_SENT: 'etcdserver: request timed out',
  E_RAFT_DROPPED: 'raft proposal dropped',
  E_RAFT_LEADER_CHANGED: 'etcdserver: leader changed',
  E_RAFT_STOPPED: 'etcdserver: server stopped',
  E_RAFT_REMOVED: 'etcdserver: server stopped',
  E_RAFT_CANCELLED: 'etcdserver: request cancelled',
  E_RAFT_TOO_MANY_REQUESTS: 'etcdserver: too many requests',
  E_DISK_FULL: 'etcdserver: no space',
  E_V3_MEMBERS: 'etcdserver: not all members serve the v3 API',
};

/** The largest body that is sent with a Content-Length. Larger bodies use chunked encoding. */
export const unchunkedBytesMax = 2048;

export const plainTextType = 'text/plain; charset=utf-8';

export function failureToApiError(failure: RequestFailure): ApiError {
  const error = { code: 300, cause: failureCauses[failure], index: 0 };
  // A removed member responds like one that is shutting down: status 503 tells the client that the
  // request was not executed.
  return failure === 'E_RAFT_REMOVED' ? { ...error, status: 503 } : error;
}

/** Returns etcd's error message for a failure. */
export function failureText(failure: RequestFailure): string {
  return failureCauses[failure];
}

export function fromStoreError(error: StoreError): ApiError {
  return { code: error.code, cause: trimCause(error.cause), index: error.index };
}

/** The headers of every key response, as a flat list. */
export function keyResponseHeaders(backend: Backend, storeIndex: number): string[] {
  const { appliedIndex, term } = backend.raft;
  return [
    'Content-Type',
    'application/json',
    'X-Etcd-Cluster-Id',
    backend.clusterId,
    'X-Etcd-Index',
    String(storeIndex),
    'X-Raft-Index',
    String(appliedIndex),
    'X-Raft-Term',
    String(term),
  ];
}

export function sendApiError(
  response: ServerResponse,
  backend: Backend,
  error: ApiError,
  headOnly = false,
  status?: number,
): void {
  send(response, apiErrorResponse(backend, error, status), headOnly);
}

export function apiErrorResponse(
  backend: Backend,
  error: ApiError,
  status = error.status ?? statusByCode[error.code] ?? 400,
): BufferedResponse {
  const { code, cause, index } = error;
  const message = serverErrorMessages[code] ?? storeMessage(code);
  const causeField = cause === '' ? '' : `"cause":${toGoJsonString(cause)},`;
  const body = `{"errorCode":${code},"message":${toGoJsonString(message)},${causeField}"index":${index}}\n`;
  const headers = [
    'Content-Type',
    'application/json',
    'X-Etcd-Cluster-Id',
    backend.clusterId,
    'X-Etcd-Index',
    String(index),
  ];
  return { status, headers, body };
}

export function send(response: ServerResponse, buffered: BufferedResponse, headOnly = false): void {
  sendText(response, buffered.status, buffered.headers, buffered.body, headOnly);
}

/** Sends a complete response. Like Go, it uses chunked encoding for bodies over 2 KiB. */
export function sendText(
  response: ServerResponse,
  status: number,
  headers: string[],
  body: string,
  headOnly = false,
): void {
  const length = Buffer.byteLength(body);
  if (length <= unchunkedBytesMax) headers.push('Content-Length', String(length));
  response.writeHead(status, headers);
  response.end(headOnly ? undefined : body);
}

/** Sends a plain text error. Like Go's http.Error, it disables content sniffing. */
export function sendPlainError(response: ServerResponse, status: number, text: string): void {
  sendText(response, status, plainErrorHeaders(), text);
}

function plainErrorHeaders(): string[] {
  return ['Content-Type', plainTextType, 'X-Content-Type-Options', 'nosniff'];
}

export function internalErrorResponse(): BufferedResponse {
  return { status: 500, headers: plainErrorHeaders(), body: 'Internal Server Error\n' };
}

/** `extraHeaders` is a flat list of names and values. */
export function sendMethodNotAllowed(
  response: ServerResponse,
  allowed: string | undefined,
  extraHeaders: readonly string[] = [],
): void {
  const headers = [
    'Content-Type',
    plainTextType,
    'X-Content-Type-Options',
    'nosniff',
    ...extraHeaders,
  ];
  if (allowed !== undefined) headers.push('Allow', allowed);
  sendText(response, 405, headers, 'Method Not Allowed\n');
}

/** Sends `{"message":"…"}` without a newline, and the cluster ID header if `clusterId` is given. */
export function sendMessage(
  response: ServerResponse,
  clusterId: string | undefined,
  status: number,
  message: string,
): void {
  const headers = ['Content-Type', 'application/json'];
  if (clusterId !== undefined) headers.push('X-Etcd-Cluster-Id', clusterId);
  sendText(response, status, headers, `{"message":${toGoJsonString(message)}}`);
}

function storeMessage(code: number): string {
  return (storeErrorMessages as Readonly<Record<number, string>>)[code] ?? 'Unknown error';
}

/** Removes the store's internal prefix from an error cause that is a path. Other causes are left unchanged. */
function trimCause(cause: string): string {
  return cause.startsWith('/') ? toClientKey(cause) : cause;
}
