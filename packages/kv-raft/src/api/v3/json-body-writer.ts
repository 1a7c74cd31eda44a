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
} from '@corral/v3-protocol';
import type { Failure, MessageType } from '@corral/v3-protocol';
import { grpcStatus, checkSendLength } from '@corral/grpc';
import { waitForDrain } from '@corral/kit';
import type { Scheduler } from './machine/scheduler.js';

const failureHeaders = { 'Content-Type': 'application/json' };
const headers = { ...failureHeaders, 'Grpc-Metadata-Content-Type': 'application/grpc' };
/** Like Go's server, send a Content-Length for bodies up to this size, and use chunked encoding for larger ones. */
const unchunkedBytesMax = 2048;

export function writeOkHead(response: ServerResponse): void {
  response.writeHead(200, headers);
}

export function sendFailure(response: ServerResponse, failure: Failure): void {
  const { status } = httpStatusOf(failure.code);
  const isUnauthenticated = failure.code === grpcStatus.unauthenticated;
  const authHeader = isUnauthenticated ? { 'Www-Authenticate': failure.message } : {};
  sendText(response, status, { ...failureHeaders, ...authHeader }, writeJsonFailure(failure));
}

/** Sends the error response of a stream that has sent nothing yet. */
export function sendStreamFailure(response: ServerResponse, failure: Failure): void {
  response.writeHead(httpStatusOf(failure.code).status, failureHeaders);
  response.end(writeJsonStreamFailure(failure));
}

function sendText(
  response: ServerResponse,
  status: number,
  baseHeaders: Readonly<Record<string, string>>,
  body: string,
): void {
  const length = Buffer.byteLength(body);
  const lengthHeader = length <= unchunkedBytesMax ? { 'Content-Length': length } : {};
  response.writeHead(status, { ...baseHeaders, ...lengthHeader });
  response.end(body);
}

export class JsonBodyWriter {
  readonly #scheduler: Scheduler;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /**
   * Sends a unary response. If the message would be too large for gRPC, throws a `GrpcError` before
   * sending anything.
   */
  async sendResponse(
    response: ServerResponse,
    type: MessageType<object>,
    message: object,
  ): Promise<void> {
    const chunks = writeJsonInParts(type, message);
    if (chunks === undefined) {
      sendText(response, 200, headers, writeJson(type, message));
      return;
    }
    const encodeSteps = type.encodeInParts(message);
    const encoded = encodeSteps === undefined ? undefined : await this.#scheduler.run(encodeSteps);
    const sizeError = checkSendLength(encoded?.length ?? 0);
    if (sizeError !== undefined) throw sizeError;
    writeOkHead(response);
    await this.#write(response, chunks);
    response.end();
  }

  /** Sends one message of a stream. Returns false if the caller must wait before sending the next. */
  sendStreamMessage(
    response: ServerResponse,
    type: MessageType<object>,
    message: object,
  ): boolean | Promise<boolean> {
    const chunks = writeJsonResultInParts(type, message);
    if (chunks === undefined) return response.write(writeJsonResult(type, message));
    return this.#write(response, chunks).then(() => true);
  }

  async #write(response: ServerResponse, chunks: Iterable<string>): Promise<void> {
    for (const chunk of chunks) {
      if (response.destroyed) return;
      if (!response.write(chunk)) await waitForDrain(response);
      await this.#scheduler.next();
    }
  }
}
