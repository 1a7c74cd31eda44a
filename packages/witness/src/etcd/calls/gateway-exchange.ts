// Observes a v3 API call made through the JSON gateway.
import { readJson, readJsonMessages, readJsonResult, rpcs } from '@corral/etcd3';
import {
  rpcsByGatewayPath,
  writeJson,
  writeJsonFailure,
  writeJsonStreamFailure,
} from '@corral/etcd3';
import type { Member, MessageType, RpcName } from '@corral/etcd3';
import type { Verdict } from '../../run/run.js';
import type { EtcdRun } from '../run/run.js';
import { BoundedBody, BoundedStream } from './bounded-body.js';
import { callOf } from './call.js';
import type { Call } from './call.js';
import type { Disguise } from './disguise.js';
import { tellsMembers } from './disguise.js';
import { Lines } from './exchange.js';
import type { Exchange, RequestLine } from './exchange.js';
import { readable } from '../../machine/readable.js';

type AnyMessageType = MessageType<object>;
type ErrorBody = { readonly code?: number; readonly message?: string; readonly error?: string };

export class GatewayExchange implements Exchange {
  readonly rewrite: ((body: string) => string) | undefined = undefined;
  readonly #call: Call;
  readonly #requestType: AnyMessageType;
  readonly #responseType: AnyMessageType;
  readonly #isStream: boolean;
  readonly #requests: BoundedStream<object>;
  readonly #lines = new Lines();
  readonly #responseBody = new BoundedBody();
  #requestBytes = 0;

  constructor(name: RpcName, head: RequestLine, run: EtcdRun, urlRewriter: Disguise) {
    const { request, response, streams } = rpcs[name];
    this.#call = callOf(name, run, head);
    this.#requestType = request;
    this.#requests = new BoundedStream(readJsonMessages(this.#requestType).push);
    this.#responseType = response;
    this.#isStream = streams !== 'none';
    if (urlRewriter.isNone || !tellsMembers(name)) return;
    this.rewrite = (body) => this.#rewriteMemberList(body, urlRewriter);
  }

  static of(head: RequestLine, run: EtcdRun, urlRewriter: Disguise): GatewayExchange | undefined {
    const name = rpcsByGatewayPath.get(head.url.pathname);
    if (name === undefined || head.method !== 'POST') return undefined;
    return new GatewayExchange(name, head, run, urlRewriter);
  }

  request(body: Buffer, isLast: boolean): Verdict | undefined {
    let action: Verdict | undefined;
    this.#requestBytes += body.length;
    const messages = [...(readable(() => this.#requests.read(body)) ?? [])];
    // An empty body means a message whose fields all have their default values.
    const isEmpty = isLast && this.#requestBytes === 0;
    if (isEmpty) messages.push(readJson(this.#requestType, ''));
    for (const message of messages) {
      action = this.#call.request(message) ?? action;
    }
    return action;
  }

  response(status: number, body: Buffer, isLast: boolean): Verdict | undefined {
    if (this.#isStream && status === 200) return this.#readStreamResults(body, isLast);
    this.#responseBody.push(body);
    if (!isLast) return undefined;
    const text = this.#responseBody.take();
    if (text === undefined) {
      this.#call.ended(0, '');
      return undefined;
    }
    if (status === 200) {
      const message = readable(() => readJson(this.#responseType, text));
      return message && this.#call.response(message);
    }
    const { code = 2, message, error } = readable(() => JSON.parse(text) as ErrorBody) ?? {};
    this.#call.ended(code, message ?? error ?? (text.trim() || `status ${status}`));
    return undefined;
  }

  bodyOf(error: { readonly code: number; readonly message: string }): string {
    return this.#isStream ? writeJsonStreamFailure(error) : writeJsonFailure(error);
  }

  /** Parses a streaming response, which has one result or error per line. */
  #readStreamResults(body: Buffer, isLast: boolean): Verdict | undefined {
    let action: Verdict | undefined;
    for (const line of this.#lines.read(body, isLast)) {
      const parsed = readable(() => readJsonResult(this.#responseType, line));
      if (parsed === undefined) continue;
      if ('result' in parsed) action = this.#call.response(parsed.result) ?? action;
      else this.#call.ended(parsed.failure.code, parsed.failure.message);
    }
    return action;
  }

  #rewriteMemberList(body: string, urlRewriter: Disguise): string {
    const type = this.#responseType as MessageType<{ members: readonly Member[] }>;
    const response = readJson(type, body);
    return writeJson(type, { ...response, members: urlRewriter.members(response.members) });
  }
}
