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

type Type = MessageType<object>;
type Failure = { readonly code?: number; readonly message?: string; readonly error?: string };

export class GatewayExchange implements Exchange {
  readonly rewrite: ((body: string) => string) | undefined = undefined;
  readonly #call: Call;
  readonly #request: Type;
  readonly #response: Type;
  readonly #isStream: boolean;
  readonly #requests: BoundedStream<object>;
  readonly #lines = new Lines();
  readonly #answer = new BoundedBody();
  #bytes = 0;

  constructor(name: RpcName, line: RequestLine, run: EtcdRun, disguise: Disguise) {
    const { request, response, streams } = rpcs[name];
    this.#call = callOf(name, run, line);
    this.#request = request;
    this.#requests = new BoundedStream(readJsonMessages(this.#request).push);
    this.#response = response;
    this.#isStream = streams !== 'none';
    if (disguise.isNone || !tellsMembers(name)) return;
    this.rewrite = (body) => this.#withMembers(body, disguise);
  }

  static of(line: RequestLine, run: EtcdRun, disguise: Disguise): GatewayExchange | undefined {
    const name = rpcsByGatewayPath.get(line.url.pathname);
    if (name === undefined || line.method !== 'POST') return undefined;
    return new GatewayExchange(name, line, run, disguise);
  }

  request(body: Buffer, isLast: boolean): Verdict | undefined {
    let verdict: Verdict | undefined;
    this.#bytes += body.length;
    const messages = [...(readable(() => this.#requests.read(body)) ?? [])];
    // An empty body means a message whose fields all have their default values.
    const isEmpty = isLast && this.#bytes === 0;
    if (isEmpty) messages.push(readJson(this.#request, ''));
    for (const message of messages) {
      verdict = this.#call.request(message) ?? verdict;
    }
    return verdict;
  }

  response(status: number, body: Buffer, isLast: boolean): Verdict | undefined {
    if (this.#isStream && status === 200) return this.#results(body, isLast);
    this.#answer.push(body);
    if (!isLast) return undefined;
    const text = this.#answer.take();
    if (text === undefined) {
      this.#call.ended(0, '');
      return undefined;
    }
    if (status === 200) {
      const message = readable(() => readJson(this.#response, text));
      return message && this.#call.response(message);
    }
    const { code = 2, message, error } = readable(() => JSON.parse(text) as Failure) ?? {};
    this.#call.ended(code, message ?? error ?? (text.trim() || `status ${status}`));
    return undefined;
  }

  bodyOf(error: { readonly code: number; readonly message: string }): string {
    return this.#isStream ? writeJsonStreamFailure(error) : writeJsonFailure(error);
  }

  /** Parses a streaming response, which has one result or error per line. */
  #results(body: Buffer, isLast: boolean): Verdict | undefined {
    let verdict: Verdict | undefined;
    for (const line of this.#lines.read(body, isLast)) {
      const read = readable(() => readJsonResult(this.#response, line));
      if (read === undefined) continue;
      if ('result' in read) verdict = this.#call.response(read.result) ?? verdict;
      else this.#call.ended(read.failure.code, read.failure.message);
    }
    return verdict;
  }

  #withMembers(body: string, disguise: Disguise): string {
    const type = this.#response as MessageType<{ members: readonly Member[] }>;
    const response = readJson(type, body);
    return writeJson(type, { ...response, members: disguise.members(response.members) });
  }
}
