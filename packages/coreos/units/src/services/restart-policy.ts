// Decides whether a service restarts, from Restart= and the way it exited, and limits its start
// rate. It does no I/O. (systemd.service(5), the table of Restart=; systemd.unit(5),
// StartLimitIntervalSec=)
import { constants } from 'node:os';
import type { Service } from '../options/service.js';
import type { ProcessExit } from '../processes/processes.js';

/** How a service's last run ended, as in systemd's Result property. */
export type ServiceResult =
  | 'success'
  | 'exit-code'
  | 'signal'
  | 'core-dump'
  | 'timeout'
  | 'watchdog'
  | 'protocol'
  | 'exec-condition'
  | 'resources'
  | 'start-limit-hit';

const cleanSignals = new Set(['SIGHUP', 'SIGINT', 'SIGTERM', 'SIGPIPE']);
const coreSignals = new Set([
  'SIGABRT',
  'SIGBUS',
  'SIGFPE',
  'SIGILL',
  'SIGQUIT',
  'SIGSEGV',
  'SIGTRAP',
]);

/**
 * Whether an exit counts as success. That is the case for:
 * - exit code 0
 * - a status listed in SuccessExitStatus=
 * - one of `cleanSignals`, unless the service is Type=oneshot
 * An unknown status is a failure.
 */
export function isCleanExit(exit: ProcessExit, service: Service): boolean {
  if (exit.code === 0) return true;
  if (service.type !== 'oneshot' && exit.signal !== null && cleanSignals.has(exit.signal))
    return true;
  return isListed(exit, service.successExitStatus);
}

export function exitToResult(exit: ProcessExit): ServiceResult {
  if (exit.signal === null) return exit.code === 0 ? 'success' : 'exit-code';
  return coreSignals.has(exit.signal) ? 'core-dump' : 'signal';
}

/** Whether Restart= calls for a restart after an exit that was not requested. */
export function shouldRestart(
  service: Service,
  result: ServiceResult,
  exit: ProcessExit | undefined,
): boolean {
  if (result === 'exec-condition') return false;
  if (exit !== undefined) {
    if (isListed(exit, service.restartPreventExitStatus)) return false;
    if (isListed(exit, service.restartForceExitStatus)) return true;
  }
  switch (service.restart) {
    case 'no':
      return false;
    case 'on-watchdog':
      return result === 'watchdog';
    case 'always':
      return service.type !== 'oneshot' || result !== 'success';
    case 'on-success':
      return result === 'success';
    case 'on-failure':
      return result !== 'success';
    case 'on-abnormal':
      return result !== 'success' && result !== 'exit-code';
    case 'on-abort':
      return result === 'signal' || result === 'core-dump';
    default:
      return service.restart satisfies never;
  }
}

function isListed({ code, signal }: ProcessExit, statuses: ReadonlySet<string>): boolean {
  if (signal === null) return statuses.has(String(code));
  return statuses.has(signal) || statuses.has(String(constants.signals[signal]));
}

/** Allows at most `startLimitBurst` starts within `startLimitMs`. An interval of 0 disables the limit. */
export class StartRateLimiter {
  #starts: readonly number[] = [];

  /** Records a start, or returns false if it would exceed the limit. Rejected starts do not count. */
  tryStart(now: number, service: Pick<Service, 'startLimitBurst' | 'startLimitMs'>): boolean {
    if (service.startLimitMs === 0) return true;
    const recent = this.#starts.filter((time) => now - time < service.startLimitMs);
    const isAllowed = recent.length < service.startLimitBurst;
    this.#starts = isAllowed ? [...recent, now] : recent;
    return isAllowed;
  }
}
