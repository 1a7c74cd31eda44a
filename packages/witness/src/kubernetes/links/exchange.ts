// Forwards one request to the API server, and applies any fault to the request or its response.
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
  /** Cuts the operator off from the server for the duration of a simulated restart. */
  readonly restart: () => void;
};

export class Exchange {
  readonly #sent: Sent;
  readonly #response: ServerResponse;
  readonly #way: Way;
  /** Aborted when the client stops waiting for the response. */
  readonly #gone = new AbortController();
  /** Whether this is a request of the operator, which a simulated restart aborts. */
  mayFail = false;

  constructor(sent: Sent, response: ServerResponse, way: Way) {
    this.#sent = sent;
    this.#response = response;
    this.#way = way;
    response.once('close', () => this.#gone.abort());
  }

  /**
   * Forwards the request. Never rejects: if the server or the client disconnects, the other side is
   * disconnected too.
   */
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

  /** Aborts the response stream. With HTTP/1.1, this closes the connection. */
  cut(): void {
    this.#response.destroy(Object.assign(new Error('aborted'), { code: 'ECONNRESET' }));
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
      // The client disconnected while a fault was holding the request.
      if (verdict?.ready !== undefined && this.#gone.signal.aborted) return;
      if (entry.sort === 'watch') await this.#watch(question, entry, body);
      else await this.#ask(question, entry, body);
    } finally {
      run.settled(entry);
    }
  }

  /** Injects the faults that keep a request from reaching the server. Returns true if it injected one. */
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
    // No abort signal: the server finishes a write that it has started, even if the client stops
    // waiting.
    const answered = server.send(this.#sent, body);
    if (entry.failure === 'stale-cache') run.makeStale(asked.resource, answered);
    const answer = await answered;
    const code = answer.statusCode ?? 0;
    entry.answer = answerOf(asked, code);
    const isWritten = entry.sort === 'write' && code < 300;
    // Only the response has the created object's name, so this write cannot release a delayed request.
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

/**
 * Socket and stream errors have a code. So do Node's invalid-argument errors, but those are a
 * `TypeError` or `RangeError`.
 */
function isOfConnection(error: unknown): boolean {
  const isMisuse = error instanceof TypeError || error instanceof RangeError;
  return !isMisuse && systemErrorCode(error) !== undefined;
}

/** A range that matches no object. */
const created = { from: '', to: '' };
