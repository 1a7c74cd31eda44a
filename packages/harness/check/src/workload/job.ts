// The interface between a workload's clients and the work that they do. The jobs are in
// create-job.ts, queue.ts and lock.ts.
import type { Action, LockAttempt, Operation } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { OperationResult, StoreClient } from '../store/store-api.js';
import type { KeyLocation } from './task-generator.js';

export type CompletedOperation = OperationResult & {
  readonly key: string;
  readonly action: Action;
  readonly invokedAt: number;
};

/** Generates and performs the operations of one client. */
export interface Worker {
  /**
   * Performs the client's next operation. `clientNumber` is the client's current number in the history. Never
   * rejects.
   */
  performNext(client: StoreClient, clientNumber: number): Promise<CompletedOperation>;
  /** Cleans up after the last operation. Never rejects. */
  finish?(client: StoreClient): Promise<void>;
}

export interface Job {
  createWorker(prng: Prng): Worker;
  /**
   * Called after the last response. Returns the operations with details filled in that were unknown
   * earlier, such as a queue entry's key.
   */
  finalize(operations: readonly Operation[]): readonly Operation[];
  /** Returns all keys that were touched, grouped by directory. */
  listKeys(operations: readonly Operation[]): Iterable<KeyLocation>;
  /** The lock attempts, as the clients observed them. */
  readonly lockAttempts?: readonly LockAttempt[];
  /** Called after the last response. Waits for leftover state, such as leases, to expire. Never rejects. */
  drain?(client: StoreClient, withinMs: number, signal?: AbortSignal): Promise<void>;
}

export async function performOperation(
  client: StoreClient,
  key: string,
  action: Action,
): Promise<CompletedOperation> {
  const invokedAt = systemClock.now();
  return { key, action, invokedAt, ...(await client.perform(key, action)) };
}
