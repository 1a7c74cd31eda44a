// Keeps a timeout from calling a service broken that may only be slow.
import { performance } from 'node:perf_hooks';
import { cpuUsage } from 'node:process';
import type { Operation } from '@corral/history-checker';
import { ClusterError, errorMessage, formatSeconds } from '@corral/kit';
import { RecoveryError } from '../report/facts.js';
import { hasSucceeded } from '../workload/traffic.js';

/** Long enough to use up the scheduler's bonus for a process that has slept. */
const measurementMs = 100;
/** A busy process on each core leaves half of one, and the application's own processes take some of that. */
const cpuShareMin = 0.25;
/** A request that fails sooner has probably not timed out. */
const timeoutMsMin = 1_000;

/**
 * Returns the share of a core that a busy process gets now, by being one. Unlike the load average, that respects the
 * limits of cgroups, and ignores processes that wait for a disk or run on cores that this one cannot use.
 */
export function measureCpuShare(): number {
  const [usage, startedAt] = [cpuUsage(), performance.now()];
  let elapsedMs = 0;
  while (elapsedMs < measurementMs) elapsedMs = performance.now() - startedAt;
  const { user, system } = cpuUsage(usage);
  return Math.min(1, (user + system) / 1_000 / elapsedMs);
}

/** Turns a timeout into an error that is no finding. Returns undefined unless the host is overloaded. */
export function excuseOverload(cause: unknown, cpuShare: number): ClusterError | undefined {
  const overload = describeOverload(cpuShare);
  if (overload === undefined) return undefined;
  return new ClusterError(
    'E_FAILED',
    `${errorMessage(cause)}; that proves nothing, because ${overload}`,
    { cause, remedies: ['stop other programs, or increase --recovery-time'] },
  );
}

function describeOverload(cpuShare: number): string | undefined {
  if (cpuShare >= cpuShareMin) return undefined;
  return `the host was overloaded (a process got only ${Math.round(100 * cpuShare)}% of a core)`;
}

/**
 * Turns failed requests into an error that is no finding, if the successful ones take nearly as long. The application is
 * then only slow, for example with all the data that the check has written. Beside a dead connection, they stay fast.
 */
export function excuseSlowRequests(
  problem: string,
  requests: readonly Operation[],
): ClusterError | undefined {
  const findDuration = (isSuccess: boolean, quantile: number): number => {
    const durations = requests
      .filter((request) => hasSucceeded(request) === isSuccess)
      .map(({ invokedAt, returnedAt = invokedAt }) => returnedAt - invokedAt)
      .sort((a, b) => a - b);
    return durations[Math.floor(quantile * durations.length)] ?? 0;
  };
  const [failureMs, successMs] = [findDuration(false, 0.5), findDuration(true, 0.9)];
  if (failureMs < timeoutMsMin || successMs < failureMs / 2) return undefined;
  return new ClusterError(
    'E_FAILED',
    `${problem}; that proves nothing, because even successful requests take ${formatSeconds(successMs)}`,
    { remedies: ['increase --request-timeout, or lower --clients or --rate'] },
  );
}

/** Call this right after the timeout, so that the load is that of the wait. */
export function describeSlowness(cpuShare = measureCpuShare()): string {
  const overload = describeOverload(cpuShare);
  return `it may only be slow${overload === undefined ? '' : `, because ${overload}`}`;
}

export function addSlownessAdvice(error: ClusterError | undefined): ClusterError | undefined {
  const kind = error instanceof RecoveryError ? error.kind : 'not-recovered';
  if (error?.code !== 'E_TIMEOUT' || kind === 'container-down') return error;
  const message = `${error.message}; it may only be slow: increase --recovery-time to find out`;
  return new RecoveryError(kind, message, { cause: error, details: error.details });
}
