// Empties the service before each rerun of a failed check.
import type { Rerun } from '../engine/reruns.js';
import { ContractError } from '../workload/service-calls.js';
import { runServiceCheck } from './service-check.js';
import type { CheckedService, ServiceCheckOptions, ServiceRun } from './service-check.js';

/** A service on a cluster that the check has booted, and whose data it may therefore delete. */
export interface DisposableService {
  /** Restarts the service on empty disks. Returns undefined if that cannot delete its data. */
  reset(signal: AbortSignal): Promise<CheckedService | undefined>;
  /** Replaces the cluster with a new one. */
  recreate(signal: AbortSignal): Promise<CheckedService>;
}

/** `options` must be the ones that the failed check ran with. */
export function createServiceRerun(
  disposable: DisposableService,
  options: ServiceCheckOptions,
  runCheck = runServiceCheck,
): Rerun<ServiceRun> {
  let canReset = true;
  return async (schedule, signal) => {
    const rerunOptions: ServiceCheckOptions = {
      ...options,
      schedule,
      needsEmptyService: true,
      onProgress: undefined,
      signal,
    };
    try {
      const service = canReset ? await disposable.reset(signal) : undefined;
      if (service !== undefined) return await runCheck(service, rerunOptions);
    } catch (error) {
      // Unless the run was aborted or the client broke its contract, ignore the error and recreate the
      // cluster below. Data outside the disks survives a reset, and the service then returns that data or
      // fails to start.
      if (signal.aborted || error instanceof ContractError) throw error;
    }
    canReset = false;
    return runCheck(await disposable.recreate(signal), rerunOptions);
  };
}
