// Forwards one request to the API server, and applies any fault to the request or its response.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { TooLargeError, collectLimited, systemErrorCode } from '@corral/kit';
import type { RequestEntry } from '../../injection/request-entry.js';
import type { FaultAction } from '../../injection/run.js';
import { parseRequest } from '../requests/api-request.js';
import type { ApiRequest } from '../requests/api-request.js';
import type { KubernetesRun, ApiCall } from '../injection/kubernetes-run.js';
import type { ApiServerClient, ForwardedRequest } from './api-server-client.js';
import { getFirstHeader } from './headers.js';
import {
  summarizeResponse,
  sendStatus,
  createExpiredStatus,
  sendInjectedStatus,
  tooManyRequestsStatus,
  unavailableStatus,
} from './statuses.js';
import { forwardResponse } from './transport.js';
import type { Transport } from './transport.js';

/** The maximum size of a request body. It is generous, since an API server accepts objects of only up to 3 MiB. */
const bodyBytesMax = 64 * 1024 * 1024;

type ExchangeContext = Pick<ApiCall, 'connection' | 'user' | 'isDirect'> & {
  readonly run: KubernetesRun;
  readonly server: ApiServerClient;
  readonly transport: Transport;
  /** Cuts the operator off from the server for the duration of a simulated restart. */
  readonly restart: () => void;
};

export class Exchange {
  readonly #request: ForwardedRequest;
  readonly #response: ServerResponse;
  readonly #context: ExchangeContext;
  /** Aborted when the client stops waiting for the response. */
  readonly #clientGone = new AbortController();
  /**
   * Whether a simulated restart of the server aborts this request. True for the operator's requests, and false
   * for the test's.
   */
  abortsOnRestart = false;

  constructor(forwarded: ForwardedRequest, response: ServerResponse, context: ExchangeContext) {
    this.#request = forwarded;
    this.#response = response;
    this.#context = context;
    response.once('close', () => this.#clientGone.abort());
  }

  /**
   * Forwards the request, and relays its response. Never rejects: if the server or the client disconnects, the
   * other side is disconnected too.
   */
  async forward(request: IncomingMessage): Promise<void> {
    const { method, target } = this.#request;
    try {
      const body = await collectLimited(request.iterator({ destroyOnReturn: false }), bodyBytesMax);
      const apiRequest = parseRequest(method, target);
      if (apiRequest === undefined) await this.#forwardUnrecorded(body);
      else await this.#forwardRecorded(this.#describeRequest(apiRequest, body), body);
    } catch (error) {
      if (error instanceof TooLargeError) {
        const message = `Corral's proxy rejected the request body: ${error.message}`;
        sendStatus(this.#response, { code: 413, reason: 'RequestEntityTooLarge', message });
        request.resume();
        return;
      }
      if (!this.#clientGone.signal.aborted && !isConnectionError(error))
        this.#context.run.reportInternalError(error);
      this.abort();
    }
  }

  /** Aborts the response to the client. With HTTP/1.1, this closes the connection. */
  abort(): void {
    this.#response.destroy(Object.assign(new Error('aborted'), { code: 'ECONNRESET' }));
  }

  #describeRequest(apiRequest: ApiRequest, body: Buffer): ApiCall {
    const { connection, user, isDirect, server } = this.#context;
    const isConditional =
      apiRequest.verb === 'update' ||
      (apiRequest.verb === 'patch' && body.includes('resourceVersion'));
    return {
      apiRequest,
      connection,
      token: undefined,
      user,
      agent: getFirstHeader(this.#request.headers, 'user-agent') ?? '',
      isDirect,
      isConditional,
      changeObject: () => server.changeObject(apiRequest.path),
    };
  }

  #forwardUnrecorded(body: Buffer): Promise<void> {
    return this.#context.transport.forward(body, this.#clientGone.signal);
  }

  async #forwardRecorded(call: ApiCall, body: Buffer): Promise<void> {
    const { run } = this.#context;
    await run.admit(call);
    this.#clientGone.signal.throwIfAborted();
    const [entry, action] = run.interceptRequest(call);
    if (entry === undefined) return this.#forwardUnrecorded(body);
    this.abortsOnRestart = entry.isSpared !== true;
    this.#clientGone.signal.addEventListener('abort', () => run.onAbandoned(entry));
    try {
      await action?.ready;
      if (this.#failImmediately(entry, action)) return;
      // Do not forward the request if the client disconnected while a fault was delaying it.
      if (action?.ready !== undefined && this.#clientGone.signal.aborted) return;
      if (entry.sort === 'watch') await this.#forwardWatch(call, entry, body);
      else await this.#forwardUnary(call, entry, body);
    } finally {
      run.onSettled(entry);
    }
  }

  /** Injects the faults that keep a request from reaching the server. Returns true if it injected one. */
  #failImmediately({ failure: fault }: RequestEntry, action: FaultAction | undefined): boolean {
    if (action === undefined) return false;
    if (fault === 'refused') sendInjectedStatus(this.#response, unavailableStatus);
    else if (fault === 'throttled') sendInjectedStatus(this.#response, tooManyRequestsStatus);
    else if (fault === 'killed-before') this.abort();
    else if (fault === 'restarted') this.#context.restart();
    else return false;
    return true;
  }

  async #forwardUnary({ apiRequest }: ApiCall, entry: RequestEntry, body: Buffer): Promise<void> {
    const { run, server } = this.#context;
    // Send the request without an abort signal, because the server finishes a write that it has started even if
    // the client stops waiting.
    const pendingResponse = server.send(this.#request, body);
    if (entry.failure === 'stale-cache') run.makeStale(apiRequest.resource, pendingResponse);
    const response = await pendingResponse;
    const code = response.statusCode ?? 0;
    entry.answer = summarizeResponse(apiRequest, code);
    const isWritten = entry.sort === 'write' && code < 300;
    // A create request has no object name in its URL, so its keys cover the whole collection. Report an empty
    // range instead, so that the create does not release a request that an `overtaken` fault is delaying.
    const keys =
      apiRequest.verb === 'create' && apiRequest.name === undefined ? [emptyKeyRange] : entry.keys;
    const killAction = isWritten ? run.onWritten(entry, keys) : undefined;
    if (killAction !== undefined || entry.failure === 'answer-lost') {
      response.resume();
      this.abort();
      return;
    }
    if (this.#clientGone.signal.aborted) {
      response.resume();
      return;
    }
    await forwardResponse(response, this.#response);
  }

  async #forwardWatch(call: ApiCall, entry: RequestEntry, body: Buffer): Promise<void> {
    const { run, transport } = this.#context;
    const { apiRequest } = call;
    const oldest = run.findOldestVersionIfExpired(apiRequest);
    if (oldest !== undefined) {
      entry.answer = '410 Expired';
      transport.failWatch(createExpiredStatus(apiRequest, oldest));
      return;
    }
    const watch = await transport.watch(body, this.#clientGone.signal);
    entry.answer = summarizeResponse(apiRequest, watch.code);
    if (entry.failure === 'answer-lost') {
      this.abort();
      return;
    }
    run.onSettled(entry);
    watch.start();
    for await (const event of watch.events) {
      await run.waitUntilFresh(apiRequest.resource);
      if (this.#clientGone.signal.aborted) return;
      const [eventEntry, action] = run.interceptEvent(call, event);
      await action?.ready;
      if (eventEntry?.failure === 'watch-expired') run.expire(apiRequest.resource, event);
      if (eventEntry?.failure === 'restarted') {
        this.#context.restart();
        return;
      }
      if (eventEntry?.failure?.startsWith('watch-') === true) break;
      if (eventEntry !== undefined) eventEntry.answer = 'delivered';
      await watch.send(event);
    }
    watch.end();
  }
}

/**
 * Whether the error comes from a socket or a stream. Such errors are recognized by their `code`. Node's
 * invalid-argument errors have a code too, so `TypeError` and `RangeError` are excluded.
 */
function isConnectionError(error: unknown): boolean {
  const isMisuse = error instanceof TypeError || error instanceof RangeError;
  return !isMisuse && systemErrorCode(error) !== undefined;
}

const emptyKeyRange = { from: '', to: '' };
