// Writes the JSON gateway's response bodies. A large body is serialized as it is sent, one chunk
// per event-loop iteration, respecting backpressure.
import type { ServerResponse } from 'node:http';
import {
  httpStatusOf,
  writeJson,
  writeJsonFailure,
  writeJsonInParts,
  writeJsonResult,
  writeJsonResultInParts,
  writeJsonStreamFailure,
} from '@corral/etcd3';
import type { Failure, MessageType } from '@corral/etcd3';
import { grpcStatus, refusalOfLength } from '@corral/grpc';
import { drained } from '@corral/kit';
import type { Scheduler } from './machine/scheduler.js';

const failureHeaders = { 'Content-Type': 'application/json' };
const headers = { ...failureHeaders, 'Grpc-Metadata-Content-Type': 'application/grpc' };
/** Go's server sends a Content-Length for bodies up to this size, and chunks larger ones. */
const toldLengthMax = 2048;

export function beginBody(response: ServerResponse): void {
  response.writeHead(200, headers);
}

/** Sends the error response of a unary call. */
export function sendFailure(response: ServerResponse, failure: Failure): void {
  const { status } = httpStatusOf(failure.code);
  const isUnknownUser = failure.code === grpcStatus.unauthenticated;
  const more = isUnknownUser ? { 'Www-Authenticate': failure.message } : {};
  sendText(response, status, { ...failureHeaders, ...more }, writeJsonFailure(failure));
}

/** Sends the error response of a stream that has sent nothing yet. */
export function sendStreamFailure(response: ServerResponse, failure: Failure): void {
  response.writeHead(httpStatusOf(failure.code).status, failureHeaders);
  response.end(writeJsonStreamFailure(failure));
}

function sendText(
  response: ServerResponse,
  status: number,
  head: Readonly<Record<string, string>>,
  body: string,
): void {
  const length = Buffer.byteLength(body);
  const told = length <= toldLengthMax ? { 'Content-Length': length } : {};
  response.writeHead(status, { ...head, ...told });
  response.end(body);
}

export class JsonBodies {
  readonly #scheduler: Scheduler;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /**
   * Sends a unary response. If the message would be too large for gRPC, throws a `GrpcError` before
   * sending anything.
   */
  async answer(
    response: ServerResponse,
    type: MessageType<object>,
    message: object,
  ): Promise<void> {
    const pieces = writeJsonInParts(type, message);
    if (pieces === undefined) {
      sendText(response, 200, headers, writeJson(type, message));
      return;
    }
    const measure = type.encodeInParts(message);
    const measured = measure === undefined ? undefined : await this.#scheduler.run(measure);
    const refusal = refusalOfLength(measured?.length ?? 0);
    if (refusal !== undefined) throw refusal;
    beginBody(response);
    await this.#write(response, pieces);
    response.end();
  }

  /** Sends one message of a stream. Returns false if the caller must wait before sending the next. */
  put(
    response: ServerResponse,
    type: MessageType<object>,
    message: object,
  ): boolean | Promise<boolean> {
    const pieces = writeJsonResultInParts(type, message);
    if (pieces === undefined) return response.write(writeJsonResult(type, message));
    return this.#write(response, pieces).then(() => true);
  }

  async #write(response: ServerResponse, pieces: Iterable<string>): Promise<void> {
    for (const piece of pieces) {
      if (response.destroyed) return;
      if (!response.write(piece)) await drained(response);
      await this.#scheduler.next();
    }
  }
}
