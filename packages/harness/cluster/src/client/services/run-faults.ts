// Implements `Cluster.runFaults`.
import { randomInt } from 'node:crypto';
import { describeLastRound, readSchedule } from '@corral/check/internal/check';
import type { Schedule } from '@corral/check/internal/check';
import { prepareFaults, recoveryTimeoutMs } from '@corral/check/internal/service';
import type { FaultReport, FaultRunOptions, RunningWorkload } from '@corral/check/internal/service';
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
  runningWorkloads: readonly RunningWorkload[],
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
  const service = await openService(cluster, options);
  const run = await prepareFaults(service, { ...options, seed, forMs, schedule })(runningWorkloads);
  const { situations, notCovered, damage, runError } = run;
  const report = {
    seed,
    schedule: run.schedule,
    situations,
    notCovered,
    damage,
    ...(run.hasAnomaly && { failedRound: describeLastRound(run) }),
  };
  if (runError === undefined) return report;
  const notes = [`seed ${seed}`, ...report.damage];
  throw new ClusterError(runError.code, [runError.message, ...notes].join('; '), {
    cause: runError,
    details: { ...runError.details, ...report },
  });
}
