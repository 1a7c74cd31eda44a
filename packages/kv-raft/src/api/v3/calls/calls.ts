// How a call of the v3 API is written, whatever protocol it comes by: decoded requests in, answers out.
import type { Rpc, RpcName, Sparse, rpcs } from '@corral/etcd3';
import type { Caller } from './callers.js';

/**
 * `bytes` are the request as protobuf, for the log; they may change once the call has returned. An answer
 * that is there at once is no promise, since that costs time. Throws (or rejects with) a GrpcError to refuse.
 */
export type UnaryCall<Request, Response> = (
  request: Request,
  bytes: Uint8Array,
  caller: Caller,
) => Sparse<Response> | Promise<Sparse<Response>>;

/** The client that waits for the answers of a stream. */
export interface Client<Response> {
  /** False: the message is taken, and the next ones are to wait until the call is told to go on. */
  send(response: Sparse<Response>): boolean;
  end(): void;
  /** A GrpcError, or what is only logged. */
  fail(error: unknown): void;
}

/** A stream under way. Only `receive` may throw. */
export interface OpenStream<Request> {
  take(request: Request): void;
  /** The client takes messages again. */
  goOn?(): void;
  /** The client will send no more. */
  halfClosed?(): void;
  /** Nobody waits for answers any more. */
  closed?(): void;
}

export type StreamCall<Request, Response> = (
  client: Client<Response>,
  caller: Caller,
) => OpenStream<Request>;

/** Calls in which one side may send any number of messages. */
export type StreamName = 'watch' | 'leaseKeepAlive' | 'snapshot' | 'observe';

type MessagesOf<Name extends RpcName> =
  (typeof rpcs)[Name] extends Rpc<infer Request, infer Response> ? [Request, Response] : never;

/** Some calls, by their names in etcd3's table. */
export type UnaryCalls = {
  readonly [Name in Exclude<RpcName, StreamName>]?: UnaryCall<
    MessagesOf<Name>[0],
    MessagesOf<Name>[1]
  >;
};
type StreamCalls = {
  readonly [Name in StreamName]: StreamCall<MessagesOf<Name>[0], MessagesOf<Name>[1]>;
};
/** All of them. */
export type Calls = { readonly unary: Required<UnaryCalls>; readonly streams: StreamCalls };
