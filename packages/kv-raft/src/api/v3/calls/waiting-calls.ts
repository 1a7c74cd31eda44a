// Tracks long-running calls such as watches, so that they can all be failed when no more events
// will come.
import type { GrpcError } from '@corral/grpc';

type WaitingCall = { fail(error: GrpcError): void };

export class WaitingCalls {
  readonly #calls = new Set<WaitingCall>();
  #closeError: GrpcError | undefined;

  /** Registers a call. Returns a function that unregisters it. */
  register(call: WaitingCall): () => void {
    this.#calls.add(call);
    // Fail a call that registers during shutdown. This is common, because clients reopen a lost
    // stream immediately.
    if (this.#closeError !== undefined) queueMicrotask(() => this.#fail(call));
    return () => this.#calls.delete(call);
  }

  /** Fails only the calls that are registered now. Use `close` to fail future ones as well. */
  failAll(error: GrpcError): void {
    for (const call of this.#calls) call.fail(error);
  }

  close(error: GrpcError): void {
    this.#closeError = error;
    this.failAll(error);
  }

  #fail(call: WaitingCall): void {
    if (this.#closeError !== undefined && this.#calls.has(call)) call.fail(this.#closeError);
  }
}
