// Implements `Cluster.runFaults`.
import { randomInt } from 'node:crypto';
import type { ServiceWorkload } from '@corral/check/internal';
import { FaultRunner, readSchedule, recoveryTimeoutMs } from '@corral/check/internal/service';
import type { FaultReport, FaultRunOptions, Schedule } from '@corral/check/internal/service';
import { ClusterError } from '@corral/kit';
import { openService } from './checked-service.js';
import type { HostCluster, ServiceSelection } from './checked-service.js';

export type RunFaultsOptions = ServiceSelection &
  Partial<Omit<FaultRunOptions, 'schedule'>> & {
    /** A schedule to replay instead of generating one, or the path of its JSON file. */
    readonly schedule?: Schedule | string | undefined;
  };

export async function runFaults(
  cluster: HostCluster,
  runningWorkloads: readonly Pick<ServiceWorkload, 'progress'>[],
  options: RunFaultsOptions,
): Promise<FaultReport> {
  const { seed = randomInt(1_000_000), forMs = 120_000, recoveryMs = recoveryTimeoutMs } = options;
  if (!Number.isSafeInteger(seed) || seed < 0)
    throw new ClusterError(
      'E_USAGE',
      `runFaults: seed must be a whole number of 0 or more, not ${JSON.stringify(seed)}`,
    );
  for (const [name, value] of Object.entries({ forMs, recoveryMs })) {
    if (!Number.isFinite(value) || value <= 0)
      throw new ClusterError(
        'E_USAGE',
        `runFaults: ${name} must be a positive number, not ${JSON.stringify(value)}`,
      );
  }
  if (runningWorkloads.length === 0)
    throw new ClusterError(
      'E_USAGE',
      'runFaults needs a workload to tell when the service has recovered: start one first',
    );
  const schedule = options.schedule === undefined ? undefined : readSchedule(options.schedule);
  const runner = new FaultRunner(await openService(cluster, options), {
    ...options,
    seed,
    forMs,
    schedule,
  });
  const {
    runError,
    periods: _periods,
    healedAt: _healedAt,
    ...report
  } = await runner.run(runningWorkloads);
  if (runError === undefined) return report;
  const notes = [`seed ${seed}`, ...report.damage];
  throw new ClusterError(runError.code, [runError.message, ...notes].join('; '), {
    cause: runError,
    details: { ...runError.details, ...report },
  });
}
