// Observes a v3 API call made through the JSON gateway.
import { tryOrUndefined } from '@corral/kit';
import { readJson, readJsonMessages, readJsonResult, rpcs } from '@corral/v3-protocol';
import {
  rpcsByGatewayPath,
  writeJson,
  writeJsonFailure,
  writeJsonStreamFailure,
} from '@corral/v3-protocol';
import type { Member, MessageType, RpcName } from '@corral/v3-protocol';
import type { FaultAction } from '../../injection/run.js';
import type { EtcdRun } from '../injection/etcd-run.js';
import { BoundedBody, BoundedStream } from './bounded-body.js';
import { createCallObserver } from './call-observer.js';
import type { CallObserver } from './call-observer.js';
import type { MemberUrlRewriter } from './member-url-rewriter.js';
import { returnsMemberList } from './member-url-rewriter.js';
import { LineSplitter } from './exchange.js';
import type { Exchange, RequestHead } from './exchange.js';

type AnyMessageType = MessageType<object>;
type ErrorBody = { readonly code?: number; readonly message?: string; readonly error?: string };

export class GatewayExchange implements Exchange {
  readonly rewrite: ((body: string) => string) | undefined = undefined;
  readonly #observer: CallObserver;
  readonly #requestType: AnyMessageType;
  readonly #responseType: AnyMessageType;
  readonly #isStream: boolean;
  readonly #requests: BoundedStream<object>;
  readonly #lines = new LineSplitter();
  readonly #responseBody = new BoundedBody();
  #requestBytes = 0;

  constructor(name: RpcName, head: RequestHead, run: EtcdRun, urlRewriter: MemberUrlRewriter) {
    const { request, response, streams } = rpcs[name];
    this.#observer = createCallObserver(name, run, head);
    this.#requestType = request;
    this.#requests = new BoundedStream(readJsonMessages(this.#requestType).push);
    this.#responseType = response;
    this.#isStream = streams !== 'none';
    if (urlRewriter.isDisabled || !returnsMemberList(name)) return;
    this.rewrite = (body) => this.#rewriteMemberList(body, urlRewriter);
  }

  static create(
    head: RequestHead,
    run: EtcdRun,
    urlRewriter: MemberUrlRewriter,
  ): GatewayExchange | undefined {
    const name = rpcsByGatewayPath.get(head.url.pathname);
    if (name === undefined || head.method !== 'POST') return undefined;
    return new GatewayExchange(name, head, run, urlRewriter);
  }

  onRequest(body: Buffer, isLast: boolean): FaultAction | undefined {
    let action: FaultAction | undefined;
    this.#requestBytes += body.length;
    const messages = [...(tryOrUndefined(() => this.#requests.read(body)) ?? [])];
    // An empty body means a message whose fields all have their default values.
    const isEmpty = isLast && this.#requestBytes === 0;
    if (isEmpty) messages.push(readJson(this.#requestType, ''));
    for (const message of messages) {
      action = this.#observer.onRequest(message) ?? action;
    }
    return action;
  }

  onResponse(status: number, body: Buffer, isLast: boolean): FaultAction | undefined {
    if (this.#isStream && status === 200) return this.#readStreamResults(body, isLast);
    this.#responseBody.push(body);
    if (!isLast) return undefined;
    const text = this.#responseBody.take();
    if (text === undefined) {
      this.#observer.onEnd(0, '');
      return undefined;
    }
    if (status === 200) {
      const message = tryOrUndefined(() => readJson(this.#responseType, text));
      return message && this.#observer.onResponse(message);
    }
    const { code = 2, message, error } = tryOrUndefined(() => JSON.parse(text) as ErrorBody) ?? {};
    this.#observer.onEnd(code, message ?? error ?? (text.trim() || `status ${status}`));
    return undefined;
  }

  formatError(error: { readonly code: number; readonly message: string }): string {
    return this.#isStream ? writeJsonStreamFailure(error) : writeJsonFailure(error);
  }

  /** Passes the messages of a streaming response to the call's observer. Each line holds one result or error. */
  #readStreamResults(body: Buffer, isLast: boolean): FaultAction | undefined {
    let action: FaultAction | undefined;
    for (const line of this.#lines.read(body, isLast)) {
      const parsed = tryOrUndefined(() => readJsonResult(this.#responseType, line));
      if (parsed === undefined) continue;
      if ('result' in parsed) action = this.#observer.onResponse(parsed.result) ?? action;
      else this.#observer.onEnd(parsed.failure.code, parsed.failure.message);
    }
    if (isLast) this.#observer.onInterrupt?.();
    return action;
  }

  #rewriteMemberList(body: string, urlRewriter: MemberUrlRewriter): string {
    const type = this.#responseType as MessageType<{ members: readonly Member[] }>;
    const response = readJson(type, body);
    return writeJson(type, { ...response, members: urlRewriter.rewriteMembers(response.members) });
  }
}
