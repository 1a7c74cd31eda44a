// The calls as JSON over HTTP/1.1, below /v3/ and /v3beta/: a message as the body, and one as the answer; a
// stream has one message after the other in both. Over a WebSocket each message is one.
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import {
  JsonError,
  failures,
  readJson,
  readJsonMessages,
  rpcOfGatewayPath,
  rpcs,
} from '@corral/etcd3';
import type { Failure, Rpc } from '@corral/etcd3';
import { GrpcError, grpcStatus } from '@corral/grpc';
import type { CallObserver } from '@corral/grpc';
import { asksForWebSocket } from '@corral/kit';
import type { Admission } from './calls/admission.js';
import type { Calls, StreamCall, UnaryCall } from './calls/calls.js';
import type { Caller } from './calls/callers.js';
import { onGone } from '../v2/client-gone.js';
import { sendFailure } from './json-bodies.js';
import type { JsonBodies } from './json-bodies.js';
import { JsonStream } from './json-stream.js';
import { serveWebSocket } from './web-sockets/serve-web-socket.js';

type AnyRpc = Rpc<object, object>;
type AnyUnary = UnaryCall<object, object>;
type AnyStream = StreamCall<object, object>;
type OnError = (error: unknown, path: string) => void;

/** JSON with its base64 is longer than the message. */
const textFactor = 2;

export type Gateway = (
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
) => Promise<void>;

/** Resolves when the call is answered, or streams. A message may have `bytesMax` bytes. */
export function makeGateway(
  { calls, admission }: { readonly calls: Calls; readonly admission: Admission },
  bodies: JsonBodies,
  onError: OnError,
  bytesMax: number,
  observe?: (path: string) => CallObserver,
): Gateway {
  const failureOf = (error: unknown, path: string): Failure => {
    if (error instanceof GrpcError || error instanceof JsonError) return error;
    onError(error, path);
    return { code: grpcStatus.internal, message: 'internal error' };
  };
  const gateway: Gateway = async (request, response, path) => {
    const name = rpcOfGatewayPath.get(path);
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
    const failed = (error: unknown): Failure => {
      const failure = failureOf(error, path);
      code = failure.code;
      return failure;
    };
    response.once('close', () => {
      observer?.ended(response.writableEnded ? code : grpcStatus.cancelled);
    });
    try {
      if (stream !== undefined) {
        const open: AnyStream = (client, caller) => admission.open(name, stream, client, caller);
        const takesMany = rpc.streams === 'both';
        const only = takesMany ? undefined : readJson(rpc.request, await bodyOf(request, bytesMax));
        serveStream(request, response, { rpc, open, only, bodies, bytesMax }, failed);
        return;
      }
      const message = readJson(rpc.request, await bodyOf(request, bytesMax));
      const bytes = rpc.request.encode(message);
      if (bytes.length > bytesMax) throw tooLarge(bytes.length, bytesMax);
      const caller = callerOf(request);
      const answering = admission.call(name, unary, message, bytes, caller);
      onGone(request, response, () => {
        // Only calls that wait for others can be given up.
        if (response.writableFinished || caller.onCancel === undefined) return;
        caller.onCancel();
        response.destroy();
      });
      await bodies.answer(response, rpc.response, await answering);
    } catch (error) {
      const failure = failed(error);
      if (response.headersSent) response.destroy();
      else sendFailure(response, failure);
    }
  };
  return async (request, response, path) => {
    if (!asksForWebSocket(request)) return gateway(request, response, path);
    const call: RequestListener = (post, answer) => void gateway(post, answer, path);
    const name = rpcOfGatewayPath.get(path);
    const takesOne = name !== undefined && rpcs[name].streams !== 'both';
    serveWebSocket(request, response, call, takesOne);
  };
}

/** For a member that stops: clients may ask another one, since nothing was taken. */
export function turnAway(response: ServerResponse, path: string): boolean {
  if (!rpcOfGatewayPath.has(path)) return false;
  const message = `${failures.notCapable.message}: this member is shutting down`;
  sendFailure(response, { code: grpcStatus.unavailable, message });
  return true;
}

/** Headers of HTTP stand for the metadata of gRPC. */
function callerOf({ headers, socket }: IncomingMessage): Caller {
  const get = (name: string): string | undefined => {
    const value = headers[`grpc-metadata-${name}`];
    if (value === undefined) return name === 'authorization' ? headers.authorization : undefined;
    return typeof value === 'string' ? value : value[0];
  };
  return { metadata: { get }, socket, isJson: true, onCancel: undefined };
}

async function bodyOf(request: IncomingMessage, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bytesMax * textFactor) {
      throw tooLarge(Number(request.headers['content-length'] ?? bytes), bytesMax);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** The size of a message that is not read to its end is unknown, so that of its JSON is stated. */
function tooLarge(size: number, bytesMax: number): GrpcError {
  const message = `grpc: received message larger than max (${size} vs. ${bytesMax})`;
  return new GrpcError(grpcStatus.resourceExhausted, message);
}

/** The end of the body ends nothing by itself, nor does something in it that is no message: it is the end, too. */
function serveStream(
  request: IncomingMessage,
  response: ServerResponse,
  {
    rpc,
    open,
    only,
    bodies,
    bytesMax,
  }: {
    readonly rpc: AnyRpc;
    readonly open: AnyStream;
    /** The request of a call that takes no more than one; then the body was read. */
    readonly only: object | undefined;
    readonly bodies: JsonBodies;
    readonly bytesMax: number;
  },
  failureOf: (error: unknown) => Failure,
): void {
  const answers = new JsonStream(response, rpc.response, bodies, failureOf, () => stream.goOn?.());
  const stream = open(answers, callerOf(request));
  const messages = readJsonMessages(rpc.request);
  /** The bytes of a message that has yet to end. */
  let heldBytes = 0;
  let isOver = false;
  const attempt = (run: () => void): void => {
    if (response.writableEnded || isOver) return;
    try {
      run();
    } catch (error) {
      if (error instanceof JsonError) {
        isOver = true;
        stream.halfClosed?.();
        return;
      }
      answers.fail(error);
      stream.closed?.();
    }
  };
  if (only !== undefined) {
    attempt(() => {
      stream.take(only);
      stream.halfClosed?.();
    });
  }
  request.on('data', (chunk: Buffer) => {
    attempt(() => {
      const whole = messages.push(chunk);
      heldBytes = whole.length > 0 ? 0 : heldBytes + chunk.length;
      if (heldBytes > bytesMax * textFactor) throw tooLarge(heldBytes, bytesMax);
      for (const message of whole) stream.take(message);
    });
  });
  request.on('end', () => {
    attempt(() => {
      messages.end();
      stream.halfClosed?.();
    });
  });
  onGone(request, response, () => {
    stream.closed?.();
    response.destroy();
  });
}
