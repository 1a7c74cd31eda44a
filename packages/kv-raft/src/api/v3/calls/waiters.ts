// Tracks long-running calls such as watches, so that they can all be failed when no more events
// will come.
import type { GrpcError } from '@corral/grpc';

type Waiter = { fail(error: GrpcError): void };

export class Waiters {
  readonly #waiters = new Set<Waiter>();
  #finalError: GrpcError | undefined;

  /** Registers a call. Returns a function that unregisters it. */
  register(waiter: Waiter): () => void {
    this.#waiters.add(waiter);
    // Fail a call that registers during shutdown. This is common, because clients reopen a lost
    // stream immediately.
    if (this.#finalError !== undefined) queueMicrotask(() => this.#fail(waiter));
    return () => this.#waiters.delete(waiter);
  }

  /** Fails only the calls that are registered now. Use `close` to fail future ones as well. */
  failAll(error: GrpcError): void {
    for (const waiter of this.#waiters) waiter.fail(error);
  }

  close(error: GrpcError): void {
    this.#finalError = error;
    this.failAll(error);
  }

  #fail(waiter: Waiter): void {
    if (this.#finalError !== undefined && this.#waiters.has(waiter)) waiter.fail(this.#finalError);
  }
}
