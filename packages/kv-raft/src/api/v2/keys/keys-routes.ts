// Handles /v2/keys. Each request becomes a Raft proposal, a read of the store, or a watch.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '@corral/kit';
import { readBody } from '@corral/server-kit';
import type { Command, Event } from '@corral/v2-store';
import type { Authorizer } from '../../../auth/authorizer.js';
import type { KeyAccess } from '../../../auth/permissions.js';
import { keysPrefix } from '../../../member/common/backend.js';
import type { Backend } from '../../../member/common/backend.js';
import type { RequestLinter, KeyRequest } from './request-linter.js';
import { parseForm } from '../encoding/form.js';
import type { LargeResponse, LargeResponses } from './large-responses.js';
import { parseKeyParams } from './keys-params.js';
import type { KeyMethod, KeyParams } from './keys-params.js';
import { parseMediaType } from '../encoding/media-type.js';
import type { MediaTypeResult } from '../encoding/media-type.js';
import { ListingRenderer, renderEvent } from '../encoding/render.js';
import {
  apiErrorResponse,
  failureToApiError,
  fromStoreError,
  send,
  sendMethodNotAllowed,
  keyResponseHeaders,
} from '../http/responses.js';
import type { BufferedResponse, ApiError } from '../http/responses.js';
import { checkKeyLimits, tooLargeError } from '../http/request-limits.js';
import type { RequestLimits } from '../../../config/limits.js';
import { identifySender } from '../http/sender.js';
import { ServerResponseSink, markAsWatch } from '../http/response-stream.js';
import type { ResponseSink } from '../http/response-stream.js';
import type { WatchManager } from './watches.js';
import type { ReadPacer } from './read-pacer.js';

export type KeysOptions = {
  readonly backend: Backend;
  readonly clock: Clock;
  readonly watches: WatchManager;
  readonly largeResponses: LargeResponses;
  readonly readPacer: ReadPacer;
  readonly gate: Authorizer;
  readonly limits: RequestLimits;
  readonly requestLinter: RequestLinter;
};

const formType = 'application/x-www-form-urlencoded';
const noForm: ReadonlyMap<string, string> = new Map();
/** Go's size limit for forms, which is also the only built-in limit on a value. */
const formBytesMax = 10 * 1024 * 1024;
const noBody = Buffer.alloc(0);
/** Listings of up to this many characters are rendered in one go. Longer ones are streamed. */
const unstreamedLengthMax = 64 * 1024;

/** `path` must be decoded and canonical. */
export async function handleKeys(
  options: KeysOptions,
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
  query: string,
): Promise<void> {
  const { method } = request;
  if (!isKeyMethod(method)) {
    sendMethodNotAllowed(response, 'HEAD,GET,PUT,POST,DELETE');
    return;
  }
  const hasForm = method === 'PUT' || method === 'POST';
  const body = hasForm ? await readBody(request, formBytesLimit(options.limits)) : noBody;
  const result = await executeKeysRequest(options, request, { method, path, query, body });
  if (response.destroyed) {
    if ('largeResponse' in result) result.largeResponse.abort();
    return;
  }
  const isHead = method === 'HEAD';
  if ('largeResponse' in result && isHead) {
    result.largeResponse.abort();
    response.writeHead(200, result.headers).end();
    return;
  }
  if ('watch' in result) markAsWatch(response);
  const completeResponse = startStreaming(
    options,
    result,
    () => new ServerResponseSink(request, response),
  );
  if (completeResponse !== undefined) send(response, completeResponse, isHead);
}

/**
 * Starts streaming if `result` is a watch or a large listing. Otherwise, or if the watch is
 * rejected, returns the response for the caller to send.
 */
export function startStreaming(
  { watches }: KeysOptions,
  result: KeysResult,
  createSink: () => ResponseSink,
): BufferedResponse | undefined {
  if ('watch' in result) return watches.open(createSink(), result.key, result.watch);
  if (!('largeResponse' in result)) return result;
  result.largeResponse.start(createSink(), result.headers);
  return undefined;
}

type WatchRequest = { readonly watch: KeyParams; readonly key: string };
/** A listing that is too large to render in one go. */
type LargeListing = { readonly headers: string[]; readonly largeResponse: LargeResponse };
export type KeysResult = BufferedResponse | WatchRequest | LargeListing;

/**
 * Executes a fully received request, synchronously if possible. `body` is undefined if it exceeds
 * the size limit.
 */
export function executeKeysRequest(
  options: KeysOptions,
  request: KeyRequest,
  parsedRequest: {
    readonly method: KeyMethod;
    readonly path: string;
    readonly query: string;
    readonly body: Buffer | undefined;
  },
): KeysResult | Promise<KeysResult> {
  const { backend, limits, requestLinter, gate } = options;
  const { method, path, query, body } = parsedRequest;
  let form = noForm;
  if (method === 'PUT' || method === 'POST') {
    const parsedForm = readForm(request, body, limits);
    if (!parsedForm.ok) return apiErrorResponse(backend, parsedForm.error);
    const rejection = parsedForm.isIgnored ? requestLinter.reportIgnoredBody(request) : undefined;
    if (rejection !== undefined) return apiErrorResponse(backend, rejection);
    form = parsedForm.values;
  }
  const parsedQuery = parseForm(query);
  if (!parsedQuery.ok) {
    return apiErrorResponse(backend, { code: 210, cause: parsedQuery.message, index: 0 });
  }
  const parsedParams = parseKeyParams(method, parsedQuery.values, form);
  if (!parsedParams.ok) return apiErrorResponse(backend, parsedParams.error);
  const { params } = parsedParams;
  const key = keysPrefix + path.slice('/v2/keys'.length).replace(/\/+$/, '');
  const rejection =
    requestLinter.checkParamNames(request, parsedQuery.values.keys()) ??
    requestLinter.checkParamNames(request, form.keys()) ??
    checkKeyLimits(limits, key.slice(keysPrefix.length), params.value);
  if (rejection !== undefined) return apiErrorResponse(backend, rejection);
  const execute = (): KeysResult | Promise<KeysResult> =>
    method === 'GET' || method === 'HEAD'
      ? executeRead(options, method, key, params)
      : executeWrite(options, toCommand(method, key, params, options.clock), params);
  if (!gate.enabled) return execute();
  return checkAccess(options, request, { method, key, recursive: params.recursive }).then(
    (denial) => denial ?? execute(),
  );
}

/** Returns an error response, or undefined if the sender has access. */
async function checkAccess(
  { backend, gate }: KeysOptions,
  request: KeyRequest,
  { method, key, recursive }: KeyAccess,
): Promise<BufferedResponse | undefined> {
  const decision = await gate.mayAccess(
    request.headers.authorization,
    { method, key: key === keysPrefix ? '/' : key.slice(keysPrefix.length), recursive },
    identifySender(request),
  );
  if (decision === 'allowed') return undefined;
  if (decision === 'busy') {
    return apiErrorResponse(backend, failureToApiError('E_RAFT_TOO_MANY_REQUESTS'), 503);
  }
  return apiErrorResponse(backend, { code: 110, cause: 'Insufficient credentials', index: 0 });
}

function executeRead(
  options: KeysOptions,
  method: 'GET' | 'HEAD',
  key: string,
  params: KeyParams,
): KeysResult | Promise<KeysResult> {
  const { backend } = options;
  if (params.quorum && method === 'GET') {
    return backend.readBarrier().then((barrier) => {
      if (!barrier.ok) return apiErrorResponse(backend, failureToApiError(barrier.failure));
      return options.readPacer.run(() => readNode(options, key, params));
    });
  }
  return params.wait ? { watch: params, key } : readNode(options, key, params);
}

function readNode(
  { backend, clock, limits, largeResponses }: KeysOptions,
  key: string,
  { recursive, sorted }: KeyParams,
): BufferedResponse | LargeListing {
  const result = backend.store.list(key, { recursive, sorted });
  if (!result.ok) return apiErrorResponse(backend, fromStoreError(result.error));
  const now = clock.wallTime();
  if ('file' in result) {
    const body = renderEvent({ action: 'get', node: result.file, prevNode: undefined }, now);
    return { status: 200, headers: keyResponseHeaders(backend, backend.store.index), body };
  }
  const { listing } = result;
  if (limits.nodes > 0 && listing.hasMoreThan(limits.nodes)) {
    const cause = `the listing has more than ${limits.nodes} nodes; request a smaller directory`;
    return apiErrorResponse(backend, tooLargeError(413, cause));
  }
  const renderer = new ListingRenderer(listing, now);
  const body = renderer.next(unstreamedLengthMax);
  const headers = keyResponseHeaders(backend, backend.store.index);
  if (renderer.isDone) return { status: 200, headers, body };
  const largeResponse = largeResponses.open(listing, renderer, body);
  if (largeResponse !== undefined) return { headers, largeResponse };
  return apiErrorResponse(backend, failureToApiError('E_RAFT_TOO_MANY_REQUESTS'), 503);
}

async function executeWrite(
  { backend, clock }: KeysOptions,
  command: Command,
  params: KeyParams,
): Promise<BufferedResponse> {
  const outcome = await backend.write(command);
  if (!outcome.ok) {
    const error =
      'failure' in outcome ? failureToApiError(outcome.failure) : fromStoreError(outcome.error);
    return apiErrorResponse(backend, { ...error, cause: withExactPrevIndex(error.cause, params) });
  }
  const { event } = outcome;
  const omitsNodes = params.noValueOnSuccess && supportsNoValueOnSuccess(event);
  const body = omitsNodes ? `{"action":"${event.action}"}\n` : renderEvent(event, clock.wallTime());
  const status = event.created && isCreation(event) ? 201 : 200;
  return { status, headers: keyResponseHeaders(backend, event.storeIndex), body };
}

/**
 * Restores the exact `prevIndex` in an error cause such as "[18446744073709551615 != 7]". The store
 * holds it as a double, which rounds very large values.
 */
function withExactPrevIndex(cause: string, { prevIndexText }: KeyParams): string {
  if (prevIndexText === undefined) return cause;
  return cause.replace(/\[[^[\]]+ != (\d+)\]$/, `[${prevIndexText} != $1]`);
}

/** Chooses the store operation for a request, like `applyRequest` in etcd 2.3's etcdserver/server.go. */
function toCommand(
  method: 'PUT' | 'POST' | 'DELETE',
  path: string,
  params: KeyParams,
  clock: Clock,
): Command {
  const { prevValue, prevIndex, prevExist, dir, refresh, recursive } = params;
  const hasCondition = prevValue !== undefined || prevIndex > 0;
  if (method === 'DELETE') {
    if (hasCondition) return { kind: 'compareAndDelete', path, prevValue, prevIndex };
    return { kind: 'delete', path, dir, recursive };
  }
  const { value } = params;
  const expiration = toExpiration(params.ttl, clock);
  // A new directory has no value, so `newNode` drops it. Update and compare-and-swap keep the
  // value, because they apply only to files.
  const newNode = { path, value: dir ? '' : value, dir, expiration, refresh };
  const content = { path, value, dir, expiration, refresh };
  if (method === 'POST') return { kind: 'create', ...newNode, unique: true };
  if (prevExist === false) return { kind: 'create', ...newNode, unique: false };
  if (hasCondition) return { kind: 'compareAndSwap', ...content, prevValue, prevIndex };
  if (prevExist === true) return { kind: 'update', ...content };
  return { kind: 'set', ...newNode };
}

/** Converts a TTL to an absolute expiration time, using the clock of the member that received the request. */
function toExpiration(ttl: number | undefined, clock: Clock): number | undefined {
  return ttl === undefined ? undefined : Math.round(clock.wallTime()) + ttl * 1000;
}

function readForm(
  request: KeyRequest,
  body: Buffer | undefined,
  limits: RequestLimits,
):
  | {
      readonly ok: true;
      readonly values: ReadonlyMap<string, string>;
      /** True if the request had a body that is not a form. */
      readonly isIgnored: boolean;
    }
  | { readonly ok: false; readonly error: ApiError } {
  const type = parseContentType(request.headers['content-type']);
  if (!type.ok) return formError(type.message);
  // Like etcd, ignore a body of any other content type. The request then stores an empty value.
  if (type.type !== formType) return { ok: true, values: noForm, isIgnored: body?.length !== 0 };
  if (body === undefined) {
    const { ok, error } = formError('http: POST too large');
    return { ok, error: limits.formBytes > 0 ? { ...error, status: 413 } : error };
  }
  const parsed = parseForm(body.toString('utf8'));
  return parsed.ok
    ? { ok: true, values: parsed.values, isIgnored: false }
    : formError(parsed.message);
}

export function formBytesLimit(limits: RequestLimits): number {
  return limits.formBytes > 0 ? limits.formBytes : formBytesMax;
}

function formError(cause: string): { readonly ok: false; readonly error: ApiError } {
  return { ok: false, error: { code: 210, cause, index: 0 } };
}

/** A missing header yields an empty type. */
function parseContentType(header: string | undefined): MediaTypeResult {
  if (header === undefined || header === '') return { ok: true, type: '' };
  if (header === formType) return { ok: true, type: formType };
  return parseMediaType(header);
}

function supportsNoValueOnSuccess(event: Event): boolean {
  const { action } = event;
  return (
    action === 'set' || action === 'create' || action === 'update' || action === 'compareAndSwap'
  );
}

function isCreation(event: Event): boolean {
  return event.action === 'set' || event.action === 'create';
}

function isKeyMethod(method: string | undefined): method is KeyMethod {
  return (
    method === 'GET' ||
    method === 'PUT' ||
    method === 'POST' ||
    method === 'DELETE' ||
    method === 'HEAD'
  );
}
