// One request on its way through the witness to an API server, and what a failure does to it and to its answer.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { TooLargeError, collectLimited, systemErrorCode } from '@corral/kit';
import type { Entry } from '../../run/entry.js';
import type { Verdict } from '../../run/run.js';
import { readRequest } from '../names/requests.js';
import type { Asked } from '../names/requests.js';
import type { KubernetesRun, Question } from '../run/run.js';
import type { ApiServer, Sent } from './api-server.js';
import { firstOf } from './headers.js';
import { answerOf, answerWith, expired, inject, tooMany, unavailable } from './statuses.js';
import { forward } from './transport.js';
import type { Transport } from './transport.js';

/** An API server itself accepts objects of 3 MiB. */
const bodyBytesMax = 64 * 1024 * 1024;

export type Way = Pick<Question, 'connection' | 'user' | 'isDirect'> & {
  readonly run: KubernetesRun;
  readonly server: ApiServer;
  readonly transport: Transport;
  /** The operator loses the server, for as long as a restart takes. */
  readonly restart: () => void;
};

export class Exchange {
  readonly #sent: Sent;
  readonly #response: ServerResponse;
  readonly #way: Way;
  /** The client waits for nothing more. */
  readonly #gone = new AbortController();
  /** It is the operator's, and breaks off with a restart. */
  mayFail = false;

  constructor(sent: Sent, response: ServerResponse, way: Way) {
    this.#sent = sent;
    this.#response = response;
    this.#way = way;
    response.once('close', () => this.#gone.abort());
  }

  /** Never rejects: where the server or the client breaks off, the other one sees the same. */
  async pass(request: IncomingMessage): Promise<void> {
    const { method, target } = this.#sent;
    try {
      const body = await collectLimited(request.iterator({ destroyOnReturn: false }), bodyBytesMax);
      const asked = readRequest(method, target);
      if (asked === undefined) await this.#passUnnamed(body);
      else await this.#passNamed(this.#questionOf(asked, body), body);
    } catch (error) {
      if (error instanceof TooLargeError) {
        const message = `Corral's proxy rejected the request body: ${error.message}`;
        answerWith(this.#response, { code: 413, reason: 'RequestEntityTooLarge', message });
        request.resume();
        return;
      }
      if (!this.#gone.signal.aborted && !isOfConnection(error)) this.#way.run.broke(error);
      this.cut();
    }
  }

  /** The stream ends without a proper end; with HTTP/1.1, the connection. */
  cut(): void {
    this.#response.destroy(Object.assign(new Error('cut'), { code: 'ECONNRESET' }));
  }

  #questionOf(asked: Asked, body: Buffer): Question {
    const { connection, user, isDirect, server } = this.#way;
    const isConditional =
      asked.verb === 'update' || (asked.verb === 'patch' && body.includes('resourceVersion'));
    return {
      asked,
      connection,
      token: undefined,
      user,
      agent: firstOf(this.#sent.headers, 'user-agent') ?? '',
      isDirect,
      isConditional,
      changeObject: () => server.changeObject(asked.path),
    };
  }

  #passUnnamed(body: Buffer): Promise<void> {
    return this.#way.transport.pass(body, this.#gone.signal);
  }

  async #passNamed(question: Question, body: Buffer): Promise<void> {
    const { run } = this.#way;
    await run.admit(question);
    this.#gone.signal.throwIfAborted();
    const [entry, verdict] = run.ask(question);
    if (entry === undefined) return this.#passUnnamed(body);
    this.mayFail = entry.isSpared !== true;
    this.#gone.signal.addEventListener('abort', () => run.givenUp(entry));
    try {
      await verdict?.ready;
      if (this.#failsAtOnce(entry, verdict)) return;
      // Its client has left while it was held back.
      if (verdict?.ready !== undefined && this.#gone.signal.aborted) return;
      if (entry.sort === 'watch') await this.#watch(question, entry, body);
      else await this.#ask(question, entry, body);
    } finally {
      run.settled(entry);
    }
  }

  /** True: the server hears nothing of the request. */
  #failsAtOnce({ failure }: Entry, verdict: Verdict | undefined): boolean {
    if (verdict === undefined) return false;
    if (failure === 'refused') inject(this.#response, unavailable);
    else if (failure === 'throttled') inject(this.#response, tooMany);
    else if (failure === 'killed-before') this.cut();
    else if (failure === 'restarted') this.#way.restart();
    else return false;
    return true;
  }

  async #ask({ asked }: Question, entry: Entry, body: Buffer): Promise<void> {
    const { run, server } = this.#way;
    // The server finishes a write that it has begun, whether or not the client waits.
    const answered = server.send(this.#sent, body);
    if (entry.failure === 'stale-cache') run.makeStale(asked.resource, answered);
    const answer = await answered;
    const code = answer.statusCode ?? 0;
    entry.answer = answerOf(asked, code);
    const isWritten = entry.sort === 'write' && code < 300;
    // The name of what was created is in the answer alone, so it overtakes nobody.
    const keys = asked.verb === 'create' && asked.name === undefined ? [created] : entry.keys;
    const death = isWritten ? run.written(entry, keys) : undefined;
    if (death !== undefined || entry.failure === 'answer-lost') {
      answer.resume();
      this.cut();
      return;
    }
    if (this.#gone.signal.aborted) {
      answer.resume();
      return;
    }
    await forward(answer, this.#response);
  }

  async #watch(question: Question, entry: Entry, body: Buffer): Promise<void> {
    const { run, transport } = this.#way;
    const { asked } = question;
    const oldest = run.oldestBehind(asked);
    if (oldest !== undefined) {
      entry.answer = '410 Expired';
      transport.failWatch(expired(asked, oldest));
      return;
    }
    const watch = await transport.watch(body, this.#gone.signal);
    entry.answer = answerOf(asked, watch.code);
    if (entry.failure === 'answer-lost') {
      this.cut();
      return;
    }
    run.settled(entry);
    watch.begin();
    for await (const event of watch.events) {
      await run.caughtUp(asked.resource);
      if (this.#gone.signal.aborted) return;
      const [told, verdict] = run.tell(question, event);
      await verdict?.ready;
      if (told?.failure === 'watch-expired') run.expire(asked.resource, event);
      if (told?.failure === 'restarted') {
        this.#way.restart();
        return;
      }
      if (told?.failure?.startsWith('watch-') === true) break;
      if (told !== undefined) told.answer = 'delivered';
      await watch.send(event);
    }
    watch.end();
  }
}

/** Errors of sockets and streams have a code. So do Node's complaints about our arguments, which have these classes. */
function isOfConnection(error: unknown): boolean {
  const isMisuse = error instanceof TypeError || error instanceof RangeError;
  return !isMisuse && systemErrorCode(error) !== undefined;
}

/** A key that no object has. */
const created = { from: '', to: '' };
