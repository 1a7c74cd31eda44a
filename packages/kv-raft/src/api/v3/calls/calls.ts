// The protocol-independent interfaces of v3 call handlers, which take decoded requests and return
// responses.
import type { Rpc, RpcName, Sparse, rpcs } from '@corral/v3-protocol';
import type { Caller } from './callers.js';

/**
 * Handles a unary call, or fails with a `GrpcError`. If possible, it returns the response directly,
 * which is faster than a promise.
 * `bytes` is the encoded request, for proposing to Raft. Its buffer may be reused after the handler
 * returns.
 */
export type UnaryCall<Request, Response> = (
  request: Request,
  bytes: Uint8Array,
  caller: Caller,
) => Sparse<Response> | Promise<Sparse<Response>>;

export interface StreamClient<Response> {
  /** Always accepts the message. Returns false if the call should send no more until `resume` is called. */
  send(response: Sparse<Response>): boolean;
  end(): void;
  /** Ends the stream with an error. Anything but a `GrpcError` is logged instead of being shown to the client. */
  fail(error: unknown): void;
}

/** The handler of an open stream. Only `receive` may throw. */
export interface StreamHandler<Request> {
  receive(request: Request): void;
  /** Called when the client can take messages again. */
  resume?(): void;
  /** Called when the client has finished sending. */
  onHalfClose?(): void;
  /** Called when the client no longer waits for responses. */
  onClose?(): void;
}

export type StreamCall<Request, Response> = (
  client: StreamClient<Response>,
  caller: Caller,
) => StreamHandler<Request>;

/** The calls in which at least one side streams messages. */
type StreamName = 'watch' | 'leaseKeepAlive' | 'snapshot' | 'observe';

type MessagesOf<Name extends RpcName> =
  (typeof rpcs)[Name] extends Rpc<infer Request, infer Response> ? [Request, Response] : never;

/** A subset of the unary calls, keyed by their names in `rpcs`. */
export type UnaryCalls = {
  readonly [Name in Exclude<RpcName, StreamName>]?: UnaryCall<
    MessagesOf<Name>[0],
    MessagesOf<Name>[1]
  >;
};
type StreamCalls = {
  readonly [Name in StreamName]: StreamCall<MessagesOf<Name>[0], MessagesOf<Name>[1]>;
};
export type CallTable = { readonly unary: Required<UnaryCalls>; readonly streams: StreamCalls };
