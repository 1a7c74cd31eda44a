// Tracks the calls that wait for events, so that they can be failed when no more events will come.
import type { GrpcError } from '@corral/grpc';

type Waiter = { fail(error: GrpcError): void };

export class Waiters {
  readonly #all = new Set<Waiter>();
  #end: GrpcError | undefined;

  /** Returns a function that unregisters the waiter. */
  join(waiter: Waiter): () => void {
    this.#all.add(waiter);
    // Clients reopen a lost stream at once, even while this member is stopping.
    if (this.#end !== undefined) queueMicrotask(() => this.#fail(waiter));
    return () => this.#all.delete(waiter);
  }

  /** Fails the current waiters only. Use `end` to fail future ones as well. */
  fail(error: GrpcError): void {
    for (const waiter of this.#all) waiter.fail(error);
  }

  end(error: GrpcError): void {
    this.#end = error;
    this.fail(error);
  }

  #fail(waiter: Waiter): void {
    if (this.#end !== undefined && this.#all.has(waiter)) waiter.fail(this.#end);
  }
}
