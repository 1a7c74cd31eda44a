// The methods that a program registers with the server, and the calls that they receive.
import type { Socket } from 'node:net';

export interface Metadata extends Iterable<readonly [name: string, value: string]> {
  /** Returns the first value of a header. `name` must be lowercase. */
  get(name: string): string | undefined;
}

/** A message whose bytes are generated while it is being sent. If `next` throws, the call ends. */
export type LazyMessage = {
  /** The total size in bytes. */
  readonly length: number;
  /**
   * Returns the next bytes, at least one. Called whenever the client can accept more, until
   * `length` bytes have been returned. The bytes are sent or copied before the next call, which may
   * reuse their memory.
   */
  readonly next: () => Uint8Array;
};

export interface Call {
  /** `/package.Service/Method` */
  readonly path: string;
  readonly metadata: Metadata;
  /** The client's deadline, in terms of the server clock's `now()`. The server ends the call at that time. */
  readonly deadline: number | undefined;
  readonly socket: Socket;
  /**
   * Called once if the call ends before the method has finished it. Anything that the call sends
   * afterwards is dropped. The possible causes are:
   * - The client canceled, the deadline passed or the connection closed.
   * - A message could not be read or sent.
   * - A stream callback threw.
   *
   * It can also be called after the method has returned a `LazyMessage`, while that message is
   * still being sent.
   */
  onCancel: (() => void) | undefined;
}

/** A call with any number of messages in both directions. Set its callbacks before the method returns. */
export interface StreamCall extends Call {
  /**
   * Called for each request message. `message` is a view of the socket's read buffer, so copy any
   * part that you keep for long.
   */
  onMessage: ((message: Buffer) => void) | undefined;
  /** Called when the client has finished sending. It may still be waiting for messages. */
  onHalfClose: (() => void) | undefined;
  /** Called when the stream can accept messages again after `send` returned false. */
  onDrain: (() => void) | undefined;
  /**
   * Sends a message, whose bytes must not change afterwards. Returns false if the client or the
   * network cannot keep up. The message is still queued, but the next one should wait for
   * `onDrain`.
   */
  send(message: Uint8Array | LazyMessage): boolean;
  /** Ends the call with status OK, after all queued messages. */
  end(): void;
  /** Ends the call with an error, after all queued messages. */
  fail(code: number, message: string): void;
}

/**
 * A method with one request and one response. It should return synchronously if it can, because a
 * promise is slower. To fail the call, throw or reject with a `GrpcError`. Any other error is
 * logged, and the client gets status 13 (INTERNAL). `request` is a view of the socket's read
 * buffer, so copy any part that you keep for long.
 */
export type UnaryMethod = {
  readonly unary: (request: Buffer, call: Call) => UnaryResponse | Promise<UnaryResponse>;
};

type UnaryResponse = Uint8Array | LazyMessage;

export type StreamMethod = { readonly stream: (call: StreamCall) => void };

export type Method = UnaryMethod | StreamMethod;

/** Methods by path: `/package.Service/Method`. */
export type MethodsByPath = ReadonlyMap<string, Method>;
