// Runs the user's recovery command when the service does not return by itself.
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import { recoveryTimeoutMs } from '../engine/target.js';
import { unlessAborted } from '../engine/waits.js';

export type RecoveryOptions = {
  readonly recoveryMs?: number | undefined;
  /** Runs the user's recovery command, if the service has not recovered by itself. */
  readonly recover?: ((signal: AbortSignal) => unknown) | undefined;
  /** Called when a wait for the service starts. The result is disposed when that wait ends. */
  readonly watchRecovery?: (() => Disposable) | undefined;
  readonly signal?: AbortSignal | undefined;
};

/** If `wait` times out, runs the recovery command and repeats `wait` once. */
export async function withRecoveryCommand<T>(
  wait: () => Promise<T>,
  options: RecoveryOptions & { readonly signal: AbortSignal; readonly onCommand: () => void },
): Promise<T> {
  const { recover, recoveryMs = recoveryTimeoutMs, signal } = options;
  using _ = options.watchRecovery?.();
  if (recover === undefined) return await wait();
  let problem: string;
  try {
    return await wait();
  } catch (error) {
    problem = describeTimeout(error);
  }
  signal.throwIfAborted();
  options.onCommand();
  const limitMs = Math.max(recoveryMs, recoveryTimeoutMs);
  const timeUp = new AbortController();
  const timer = systemClock.setTimer(limitMs, () =>
    timeUp.abort(new Error(`it did not finish within ${limitMs / 1_000} s`)),
  );
  const stop = AbortSignal.any([signal, timeUp.signal]);
  try {
    await unlessAborted(Promise.resolve(recover(stop)), stop);
  } catch (cause) {
    signal.throwIfAborted();
    // A broken command says nothing about the service, so the code is not E_TIMEOUT.
    const message = `the recovery command failed (${errorMessage(cause)}); it ran because ${problem}`;
    throw new ClusterError('E_FAILED', message, { cause });
  } finally {
    timer.cancel();
  }
  return await wait();
}

/** Returns the message of a timeout, and throws any other error. */
export function describeTimeout(error: unknown): string {
  if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
  return errorMessage(error);
}
