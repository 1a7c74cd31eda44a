// Gives a service every chance to recover, and decides whether a wait that still times out counts against it.
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import { recoveryTimeoutMs } from '../engine/target.js';
import { RecoveryError } from '../report/facts.js';
import { startTimeLimit, unlessAborted } from '../workload/waits.js';
import type { FaultableService } from './checked-service.js';
import { excuseOverload } from './slow-service.js';

export type RecoveryOptions = {
  readonly recoveryMs?: number | undefined;
  /** Runs the user's recovery command, if the service has not recovered by itself. */
  readonly recover?: ((signal: AbortSignal) => unknown) | undefined;
  /** Called when a wait for the service starts. The result is disposed when that wait ends. */
  readonly watchRecovery?: (() => Disposable) | undefined;
  readonly signal?: AbortSignal | undefined;
};

type WaitOptions = RecoveryOptions & {
  readonly signal: AbortSignal;
  /** Whether any fault has been injected. */
  readonly hasFaults: boolean;
  readonly onCommand: () => void;
};

const loadIntervalMs = 5_000;

/**
 * Runs `wait`, which rejects with E_TIMEOUT if the service has not recovered. That code becomes E_FAILED, which is no
 * finding, before the first fault and on an overloaded host.
 */
export async function waitForRecovery<T>(
  wait: () => Promise<T>,
  host: Pick<FaultableService, 'skipRestartDelays' | 'measureCpuShare'>,
  options: WaitOptions,
): Promise<T> {
  using _ = options.hasFaults ? options.watchRecovery?.() : undefined;
  const waitWithoutDelays = (): Promise<T> =>
    wait().catch(async (error: unknown) => {
      const isSlow = hasErrorCode(error, 'E_TIMEOUT') && !isFinal(error);
      if (isSlow && (await host.skipRestartDelays())) return wait();
      throw error;
    });
  const cpuShares: number[] = [];
  const timer = systemClock.every(
    loadIntervalMs,
    () => void cpuShares.push(host.measureCpuShare()),
  );
  try {
    return await (options.hasFaults ? withRecoveryCommand(waitWithoutDelays, options) : wait());
  } catch (error) {
    const problem = describeTimeout(error);
    if (!options.hasFaults) throw toNotWorkingError(problem, error);
    if (isFinal(error)) throw error;
    cpuShares.push(host.measureCpuShare());
    throw excuseOverload(error, cpuShares.reduce((a, b) => a + b) / cpuShares.length) ?? error;
  } finally {
    timer.cancel();
  }
}

function toNotWorkingError(problem: string, cause: unknown): ClusterError {
  return new ClusterError(
    'E_FAILED',
    `the application does not work even without a fault: ${problem}`,
    {
      cause,
      remedies: isFinal(cause)
        ? []
        : [
            'increase --request-timeout if requests are slow, or lower --clients or --rate if they overload it',
          ],
    },
  );
}

/** Whether more time could not have helped. */
function isFinal(error: unknown): boolean {
  return error instanceof RecoveryError && error.kind === 'container-down';
}

/** If `wait` times out, runs the recovery command and repeats `wait` once. */
async function withRecoveryCommand<T>(wait: () => Promise<T>, options: WaitOptions): Promise<T> {
  const { recover, recoveryMs = recoveryTimeoutMs, signal } = options;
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
  try {
    const timeout = new Error(`it did not finish within ${limitMs / 1_000} s`);
    using limit = startTimeLimit(limitMs, signal, timeout);
    await unlessAborted(Promise.resolve(recover(limit.signal)), limit.signal);
  } catch (cause) {
    signal.throwIfAborted();
    // A broken command says nothing about the service, so the code is not E_TIMEOUT.
    const message = `the recovery command failed (${errorMessage(cause)}); it ran because ${problem}`;
    throw new ClusterError('E_FAILED', message, { cause });
  }
  return await wait();
}

/** Returns the message of a timeout, and throws any other error. */
export function describeTimeout(error: unknown): string {
  if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
  return errorMessage(error);
}
