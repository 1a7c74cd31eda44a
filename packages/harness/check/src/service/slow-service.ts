// Keeps a timeout from calling a service broken that may only be slow.
import { performance } from 'node:perf_hooks';
import { cpuUsage } from 'node:process';
import { ClusterError, errorMessage } from '@corral/kit';
import { RecoveryError } from '../report/facts.js';

/** Long enough to use up the scheduler's bonus for a process that has slept. */
const measurementMs = 100;
/** A busy process on each core leaves half of one, and the application's own processes take some of that. */
const cpuShareMin = 0.25;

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
