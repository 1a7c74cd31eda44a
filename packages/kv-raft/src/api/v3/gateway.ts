// The JSON gateway, which serves v3 calls over HTTP/1.1 under /v3/ and /v3beta/. A body holds one
// JSON message, or a sequence of them for a streaming call. Over a WebSocket, each JSON message is
// sent as one WebSocket message.
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import {
  JsonError,
  failures,
  readJson,
  readJsonMessages,
  rpcsByGatewayPath,
  rpcs,
} from '@corral/v3-protocol';
import type { Failure, Rpc } from '@corral/v3-protocol';
import { GrpcError, grpcStatus } from '@corral/grpc';
import type { CallObserver } from '@corral/grpc';
import { isWebSocketRequest } from '@corral/kit';
import type { Admission } from './calls/admission.js';
import type { CallTable, StreamCall, UnaryCall } from './calls/calls.js';
import type { Caller } from './calls/callers.js';
import { onClientDisconnect } from '../v2/http/client-gone.js';
import { sendFailure } from './json-body-writer.js';
import type { JsonBodyWriter } from './json-body-writer.js';
import { JsonStream } from './json-stream.js';
import { serveWebSocket } from './web-sockets/serve-web-socket.js';

type AnyRpc = Rpc<object, object>;
type AnyUnary = UnaryCall<object, object>;
type AnyStream = StreamCall<object, object>;
type OnError = (error: unknown, path: string) => void;

/** A JSON body may exceed the protobuf size limit by this factor, because JSON and base64 take more space. */
const jsonOverheadFactor = 2;

type Gateway = (request: IncomingMessage, response: ServerResponse, path: string) => Promise<void>;

/**
 * Creates the gateway's request handler, which resolves once the response is sent or the stream has
 * started. `bytesMax` limits the size of a request message.
 */
export function createGateway(
  { calls, admission }: { readonly calls: CallTable; readonly admission: Admission },
  bodyWriter: JsonBodyWriter,
  onError: OnError,
  bytesMax: number,
  observe?: (path: string) => CallObserver,
): Gateway {
  const toFailure = (error: unknown, path: string): Failure => {
    if (error instanceof GrpcError || error instanceof JsonError) return error;
    onError(error, path);
    return { code: grpcStatus.internal, message: 'internal error' };
  };
  const gateway: Gateway = async (request, response, path) => {
    const name = rpcsByGatewayPath.get(path);
    if (name === undefined) {
      sendFailure(response, { code: grpcStatus.notFound, message: 'Not Found' });
      return;
    }
    if (request.method !== 'POST') {
      sendFailure(response, { code: grpcStatus.unimplemented, message: 'Method Not Allowed' });
      return;
    }
    const rpc = rpcs[name] as unknown as AnyRpc;
    const unary = (calls.unary as Readonly<Record<string, unknown>>)[name] as AnyUnary;
    const stream = (calls.streams as Readonly<Record<string, unknown>>)[name] as
      | AnyStream
      | undefined;
    const observer = observe?.(rpc.path);
    let code: number = grpcStatus.ok;
    const recordFailure = (error: unknown): Failure => {
      const failure = toFailure(error, path);
      code = failure.code;
      return failure;
    };
    response.once('close', () => {
      observer?.ended(response.writableEnded ? code : grpcStatus.cancelled);
    });
    try {
      if (stream !== undefined) {
        const open: AnyStream = (client, caller) => admission.open(name, stream, client, caller);
        const isClientStreaming = rpc.streams === 'both';
        const singleRequest = isClientStreaming
          ? undefined
          : readJson(rpc.request, await readBody(request, bytesMax));
        serveStream(
          request,
          response,
          { rpc, open, singleRequest, bodyWriter, bytesMax },
          recordFailure,
        );
        return;
      }
      const message = readJson(rpc.request, await readBody(request, bytesMax));
      const bytes = rpc.request.encode(message);
      if (bytes.length > bytesMax) throw tooLargeError(bytes.length, bytesMax);
      const caller = toCaller(request);
      const result = admission.call(name, unary, message, bytes, caller);
      onClientDisconnect(request, response, () => {
        // The client has disconnected, so cancel the call if it has registered an `onCancel`
        // callback. Calls that may take long, such as Lock, do that.
        if (response.writableFinished || caller.onCancel === undefined) return;
        caller.onCancel();
        response.destroy();
      });
      await bodyWriter.sendResponse(response, rpc.response, await result);
    } catch (error) {
      const failure = recordFailure(error);
      if (response.headersSent) response.destroy();
      else sendFailure(response, failure);
    }
  };
  return async (request, response, path) => {
    if (!isWebSocketRequest(request)) return gateway(request, response, path);
    const call: RequestListener = (postRequest, postResponse) =>
      void gateway(postRequest, postResponse, path);
    const name = rpcsByGatewayPath.get(path);
    const isSingleRequest = name !== undefined && rpcs[name].streams !== 'both';
    serveWebSocket(request, response, call, isSingleRequest);
  };
}

/**
 * Rejects a call during shutdown without executing it, so that the client can retry on another
 * member. Returns false if `path` is not a v3 call.
 */
export function rejectWhileDraining(response: ServerResponse, path: string): boolean {
  if (!rpcsByGatewayPath.has(path)) return false;
  const message = `${failures.notCapable.message}: this member is shutting down`;
  sendFailure(response, { code: grpcStatus.unavailable, message });
  return true;
}

/** Maps HTTP headers to gRPC metadata. */
function toCaller({ headers, socket }: IncomingMessage): Caller {
  const get = (name: string): string | undefined => {
    const value = headers[`grpc-metadata-${name}`];
    if (value === undefined) return name === 'authorization' ? headers.authorization : undefined;
    return typeof value === 'string' ? value : value[0];
  };
  return { metadata: { get }, socket, isJson: true, onCancel: undefined };
}

async function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bytesMax * jsonOverheadFactor) {
      throw tooLargeError(Number(request.headers['content-length'] ?? bytes), bytesMax);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/**
 * Builds gRPC's error for an oversized message. `size` is normally the protobuf size. For a body
 * that was too large to parse, it is the JSON size.
 */
function tooLargeError(size: number, bytesMax: number): GrpcError {
  const message = `grpc: received message larger than max (${size} vs. ${bytesMax})`;
  return new GrpcError(grpcStatus.resourceExhausted, message);
}

/**
 * Serves a streaming call. When the request body ends or contains invalid JSON, the stream is only
 * half-closed, so responses continue.
 */
function serveStream(
  request: IncomingMessage,
  response: ServerResponse,
  {
    rpc,
    open,
    singleRequest,
    bodyWriter,
    bytesMax,
  }: {
    readonly rpc: AnyRpc;
    readonly open: AnyStream;
    /** The request of a server-streaming call. If it is set, the body has already been read. */
    readonly singleRequest: object | undefined;
    readonly bodyWriter: JsonBodyWriter;
    readonly bytesMax: number;
  },
  toFailure: (error: unknown) => Failure,
): void {
  const responses = new JsonStream(response, rpc.response, bodyWriter, toFailure, () =>
    stream.resume?.(),
  );
  const stream = open(responses, toCaller(request));
  const parser = readJsonMessages(rpc.request);
  let partialMessageBytes = 0;
  let isInputEnded = false;
  const guard = (run: () => void): void => {
    if (response.writableEnded || isInputEnded) return;
    try {
      run();
    } catch (error) {
      if (error instanceof JsonError) {
        isInputEnded = true;
        stream.onHalfClose?.();
        return;
      }
      responses.fail(error);
      stream.onClose?.();
    }
  };
  if (singleRequest !== undefined) {
    guard(() => {
      stream.receive(singleRequest);
      stream.onHalfClose?.();
    });
  }
  request.on('data', (chunk: Buffer) => {
    guard(() => {
      const completeMessages = parser.push(chunk);
      partialMessageBytes = completeMessages.length > 0 ? 0 : partialMessageBytes + chunk.length;
      if (partialMessageBytes > bytesMax * jsonOverheadFactor)
        throw tooLargeError(partialMessageBytes, bytesMax);
      for (const message of completeMessages) stream.receive(message);
    });
  });
  request.on('end', () => {
    guard(() => {
      parser.end();
      stream.onHalfClose?.();
    });
  });
  onClientDisconnect(request, response, () => {
    stream.onClose?.();
    response.destroy();
  });
}
