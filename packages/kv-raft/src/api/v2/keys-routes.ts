// Handles /v2/keys. Each request becomes a Raft proposal, a read of the store, or a watch.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '@corral/kit';
import { readBody } from '@corral/server-kit';
import type { Command, Event } from '@corral/store';
import type { Gate } from '../../auth/gate.js';
import type { KeyAccess } from '../../auth/permissions.js';
import { keysPrefix } from '../../member/backend.js';
import type { Backend } from '../../member/backend.js';
import type { Doubts, KeyRequest } from './doubts.js';
import { parseForm } from './form.js';
import type { LongAnswer, LongAnswers } from './long-answers.js';
import { readKeyParams } from './keys-params.js';
import type { KeyMethod, KeyParams } from './keys-params.js';
import { parseMediaType } from './media-type.js';
import type { MediaTypeResult } from './media-type.js';
import { ListingText, renderEvent } from './render.js';
import {
  apiErrorAnswer,
  failureError,
  fromStoreError,
  send,
  sendMethodNotAllowed,
  stateHeaders,
} from './reply.js';
import type { Answer, ApiError } from './reply.js';
import { refuseKey, tooLarge } from './request-limits.js';
import type { RequestLimits } from '../../config/limits.js';
import { senderOf } from './sender.js';
import { ResponseReader, beginsWatch } from './watch-reader.js';
import type { WatchReader } from './watch-reader.js';
import type { Watches } from './watches.js';

export type KeysOptions = {
  readonly backend: Backend;
  readonly clock: Clock;
  readonly watches: Watches;
  readonly longAnswers: LongAnswers;
  readonly gate: Gate;
  readonly limits: RequestLimits;
  readonly doubts: Doubts;
};

const formType = 'application/x-www-form-urlencoded';
const noForm: ReadonlyMap<string, string> = new Map();
/** Go's size limit for forms, which is also the only built-in limit on a value. */
const formBytesMax = 10 * 1024 * 1024;
const noBody = Buffer.alloc(0);
/** Listings of up to this many characters are rendered in one go. Longer ones are streamed. */
const wholeLengthMax = 64 * 1024;

/** `path` is decoded and canonical: "/v2/keys" or "/v2/keys/…". */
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
  const body = hasForm ? await readBody(request, formBytesOf(options.limits)) : noBody;
  const told = await answerKeys(options, request, { method, path, query, body });
  if (response.destroyed) {
    if ('rest' in told) told.rest.breakOff();
    return;
  }
  const isHead = method === 'HEAD';
  if ('rest' in told && isHead) {
    told.rest.breakOff();
    response.writeHead(200, told.headers).end();
    return;
  }
  if ('watch' in told) beginsWatch(response);
  const answer = giveInPieces(options, told, () => new ResponseReader(request, response));
  if (answer !== undefined) send(response, answer, isHead);
}

/** Starts streaming a watch or a large listing. If there is a complete response to send instead, returns it. */
export function giveInPieces(
  { watches }: KeysOptions,
  told: Told,
  makeReader: () => WatchReader,
): Answer | undefined {
  if ('watch' in told) return watches.open(makeReader(), told.key, told.watch);
  if (!('rest' in told)) return told;
  told.rest.begin(makeReader(), told.headers);
  return undefined;
}

/** A request for a watch, whose events are streamed. */
type WatchAsked = { readonly watch: KeyParams; readonly key: string };
/** A listing that is too large to render in one go. */
type LongListing = { readonly headers: string[]; readonly rest: LongAnswer };
export type Told = Answer | WatchAsked | LongListing;

/**
 * Executes a fully received request, synchronously if possible. `body` is undefined if it exceeds
 * the size limit.
 */
export function answerKeys(
  options: KeysOptions,
  request: KeyRequest,
  asked: {
    readonly method: KeyMethod;
    readonly path: string;
    readonly query: string;
    readonly body: Buffer | undefined;
  },
): Told | Promise<Told> {
  const { backend, limits, doubts, gate } = options;
  const { method, path, query, body } = asked;
  let form = noForm;
  if (method === 'PUT' || method === 'POST') {
    const read = readForm(request, body, limits);
    if (!read.ok) return apiErrorAnswer(backend, read.error);
    const refusal = read.isIgnored ? doubts.ofBody(request) : undefined;
    if (refusal !== undefined) return apiErrorAnswer(backend, refusal);
    form = read.values;
  }
  const parsedQuery = parseForm(query);
  if (!parsedQuery.ok) {
    return apiErrorAnswer(backend, { code: 210, cause: parsedQuery.message, index: 0 });
  }
  const read = readKeyParams(method, parsedQuery.values, form);
  if (!read.ok) return apiErrorAnswer(backend, read.error);
  const { params } = read;
  const key = keysPrefix + path.slice('/v2/keys'.length).replace(/\/+$/, '');
  const refusal =
    doubts.ofNames(request, parsedQuery.values.keys()) ??
    doubts.ofNames(request, form.keys()) ??
    refuseKey(limits, key.slice(keysPrefix.length), params.value);
  if (refusal !== undefined) return apiErrorAnswer(backend, refusal);
  const act = (): Told | Promise<Told> =>
    method === 'GET' || method === 'HEAD'
      ? answerRead(options, method, key, params)
      : answerWrite(options, commandOf(method, key, params, options.clock), params);
  if (!gate.enabled) return act();
  return refusalOf(options, request, { method, key, recursive: params.recursive }).then(
    (refused) => refused ?? act(),
  );
}

/** Returns an error response, or undefined if the sender has access. */
async function refusalOf(
  { backend, gate }: KeysOptions,
  request: KeyRequest,
  { method, key, recursive }: KeyAccess,
): Promise<Answer | undefined> {
  const decision = await gate.mayAccess(
    request.headers.authorization,
    { method, key: key === keysPrefix ? '/' : key.slice(keysPrefix.length), recursive },
    senderOf(request),
  );
  if (decision === 'allowed') return undefined;
  if (decision === 'busy') {
    return apiErrorAnswer(backend, failureError('E_RAFT_TOO_MANY_REQUESTS'), 503);
  }
  return apiErrorAnswer(backend, { code: 110, cause: 'Insufficient credentials', index: 0 });
}

function answerRead(
  options: KeysOptions,
  method: 'GET' | 'HEAD',
  key: string,
  params: KeyParams,
): Told | Promise<Told> {
  const { backend } = options;
  if (params.quorum && method === 'GET') {
    return backend.readBarrier().then((barrier) => {
      if (!barrier.ok) return apiErrorAnswer(backend, failureError(barrier.failure));
      return listing(options, key, params);
    });
  }
  return params.wait ? { watch: params, key } : listing(options, key, params);
}

function listing(
  { backend, clock, limits, longAnswers }: KeysOptions,
  key: string,
  { recursive, sorted }: KeyParams,
): Answer | LongListing {
  const result = backend.store.list(key, { recursive, sorted });
  if (!result.ok) return apiErrorAnswer(backend, fromStoreError(result.error));
  const now = clock.wallTime();
  if ('file' in result) {
    const body = renderEvent({ action: 'get', node: result.file, prevNode: undefined }, now);
    return { status: 200, headers: stateHeaders(backend, backend.store.index), body };
  }
  const { listing } = result;
  if (limits.nodes > 0 && listing.hasMoreThan(limits.nodes)) {
    const cause = `the listing has more than ${limits.nodes} nodes; request a smaller directory`;
    return apiErrorAnswer(backend, tooLarge(413, cause));
  }
  const text = new ListingText(listing, now);
  const body = text.next(wholeLengthMax);
  const headers = stateHeaders(backend, backend.store.index);
  if (text.isOver) return { status: 200, headers, body };
  const rest = longAnswers.hold(listing, text, body);
  if (rest !== undefined) return { headers, rest };
  return apiErrorAnswer(backend, failureError('E_RAFT_TOO_MANY_REQUESTS'), 503);
}

async function answerWrite(
  { backend, clock }: KeysOptions,
  command: Command,
  params: KeyParams,
): Promise<Answer> {
  const outcome = await backend.write(command);
  if (!outcome.ok) {
    const error =
      'failure' in outcome ? failureError(outcome.failure) : fromStoreError(outcome.error);
    return apiErrorAnswer(backend, { ...error, cause: withWholeIndex(error.cause, params) });
  }
  const { event } = outcome;
  const quiet = params.noValueOnSuccess && hidesValue(event);
  const body = quiet ? `{"action":"${event.action}"}\n` : renderEvent(event, clock.wallTime());
  const status = event.created && isCreation(event) ? 201 : 200;
  return { status, headers: stateHeaders(backend, event.storeIndex), body };
}

/** Makes a cause such as "[18446744073709551615 != 7]" show the requested index, not the nearest double. */
function withWholeIndex(cause: string, { prevIndexText }: KeyParams): string {
  if (prevIndexText === undefined) return cause;
  return cause.replace(/\[[^[\]]+ != (\d+)\]$/, `[${prevIndexText} != $1]`);
}

/** Chooses the store operation for a request, like `applyRequest` in etcd 2.3's etcdserver/server.go. */
function commandOf(
  method: 'PUT' | 'POST' | 'DELETE',
  path: string,
  params: KeyParams,
  clock: Clock,
): Command {
  const { prevValue, prevIndex, prevExist, dir, refresh, recursive } = params;
  const compares = prevValue !== undefined || prevIndex > 0;
  if (method === 'DELETE') {
    if (compares) return { kind: 'compareAndDelete', path, prevValue, prevIndex };
    return { kind: 'delete', path, dir, recursive };
  }
  const { value } = params;
  const expiration = expirationOf(params.ttl, clock);
  // A new directory has no value. Update and compare-and-swap apply only to files, so they keep the
  // value.
  const fresh = { path, value: dir ? '' : value, dir, expiration, refresh };
  const content = { path, value, dir, expiration, refresh };
  if (method === 'POST') return { kind: 'create', ...fresh, unique: true };
  if (prevExist === false) return { kind: 'create', ...fresh, unique: false };
  if (compares) return { kind: 'compareAndSwap', ...content, prevValue, prevIndex };
  if (prevExist === true) return { kind: 'update', ...content };
  return { kind: 'set', ...fresh };
}

/** The member that receives the request converts the TTL to an absolute time, using its own clock. */
function expirationOf(ttl: number | undefined, clock: Clock): number | undefined {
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
  const type = mediaType(request.headers['content-type']);
  if (!type.ok) return badForm(type.message);
  // Like etcd, ignore a body of any other content type, which stores the empty string.
  if (type.type !== formType) return { ok: true, values: noForm, isIgnored: body?.length !== 0 };
  if (body === undefined) {
    const { ok, error } = badForm('http: POST too large');
    return { ok, error: limits.formBytes > 0 ? { ...error, status: 413 } : error };
  }
  const parsed = parseForm(body.toString('utf8'));
  return parsed.ok
    ? { ok: true, values: parsed.values, isIgnored: false }
    : badForm(parsed.message);
}

/** The maximum size of a form body. */
export function formBytesOf(limits: RequestLimits): number {
  return limits.formBytes > 0 ? limits.formBytes : formBytesMax;
}

function badForm(cause: string): { readonly ok: false; readonly error: ApiError } {
  return { ok: false, error: { code: 210, cause, index: 0 } };
}

/** The type is empty if the header is missing. */
function mediaType(header: string | undefined): MediaTypeResult {
  if (header === undefined || header === '') return { ok: true, type: '' };
  if (header === formType) return { ok: true, type: formType };
  return parseMediaType(header);
}

function hidesValue(event: Event): boolean {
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
