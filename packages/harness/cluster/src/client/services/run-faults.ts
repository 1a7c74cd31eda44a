// Implements `Cluster.runFaults`.
import { randomInt } from 'node:crypto';
import {
  describeGaps,
  describeLastRound,
  describeMissingEvidence,
  readSchedule,
} from '@corral/check/check';
import type { Schedule } from '@corral/check/check';
import {
  bypassSubject,
  describeSlowness,
  prepareFaults,
  recoveryTimeoutMs,
} from '@corral/check/service';
import type { FaultReport, FaultRunOptions, Note, RunningWorkload } from '@corral/check/service';
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Environment } from '../../model/runtime/provider.js';
import { openService } from './checked-service.js';
import type { ServiceSelection } from './checked-service.js';
import { runRecoveryCommand } from './recovery-command.js';
import type { HostCluster } from './service-cluster.js';

export type RunFaultsOptions = ServiceSelection &
  Partial<Omit<FaultRunOptions, 'schedule'>> & {
    /** A schedule to replay instead of generating one, or the path of its JSON file. */
    readonly schedule?: Schedule | string | undefined;
    /**
     * An operator's step, which runs if the service has not recovered within `recoveryMs`: a function, or a
     * command line for `sh` on the host. The service then gets `recoveryMs` again.
     */
    readonly recoveryCommand?: string | ((signal: AbortSignal) => unknown) | undefined;
  };

/** The first acknowledgment after a sync may be for a write from before the sync. */
const unsyncedWrites = { count: 2, withinMs: 10_000 };

export async function runFaults(
  cluster: HostCluster,
  runningWorkloads: readonly RunningWorkload[],
  options: RunFaultsOptions,
  environment: Environment,
): Promise<FaultReport> {
  const { seed = randomInt(1_000_000), forMs = 120_000, recoveryMs = recoveryTimeoutMs } = options;
  if (!Number.isSafeInteger(seed) || seed < 0)
    rejectOption('seed', 'a whole number of 0 or more', seed);
  for (const [name, value] of Object.entries({ forMs, recoveryMs }))
    if (!Number.isFinite(value) || value <= 0) rejectOption(name, 'a positive number', value);
  const { recoveryCommand: command, signal } = options;
  if (command === '' || !['undefined', 'string', 'function'].includes(typeof command))
    rejectOption('recoveryCommand', 'a command line or a function', command);
  if (runningWorkloads.length === 0)
    throw new ClusterError(
      'E_USAGE',
      'runFaults needs a workload to tell when the service has recovered: start one first',
    );
  const schedule = options.schedule === undefined ? undefined : readSchedule(options.schedule);
  const recover =
    typeof command === 'string'
      ? (stop: AbortSignal) => runRecoveryCommand(cluster, { command, cwd: '.', environment }, stop)
      : command;
  const service = await openService(cluster, { ...options, environment });
  const runsAllSituations = options.forMs === undefined;
  const runRounds = prepareFaults(service, {
    ...options,
    seed,
    forMs,
    runsAllSituations,
    schedule,
    recover,
  });
  // Sync the disks once, so that a power loss cannot undo the installation. That also saves the writes so far, so
  // wait for new ones that the first fault can lose. If the writes have stalled, the first round reports it.
  await service.syncDisks();
  const { count, withinMs } = unsyncedWrites;
  await Promise.allSettled(runningWorkloads.map((load) => load.progress(count, withinMs, signal)));
  const run = await runRounds(runningWorkloads);
  if (signal?.aborted !== true && (run.runError !== undefined || run.hasAnomaly))
    await service.requireRoom();
  const { situations, damage } = run;
  const listNotes = (kind: Note['kind']): readonly string[] =>
    run.notes.flatMap((note) => (note.kind === kind && 'text' in note ? note.text : []));
  // The caller checks the history, and so decides whether it has enough requests.
  const missingEvidence = describeMissingEvidence(
    run.gaps.filter(({ kind, subject }) => kind === 'missed' || subject === bypassSubject),
  );
  const runError =
    run.runError ??
    (missingEvidence === undefined || run.hasAnomaly
      ? undefined
      : new ClusterError('E_FAILED', missingEvidence));
  const report = {
    seed,
    schedule: run.schedule,
    situations,
    notCovered: [...describeGaps(run.gaps), ...listNotes('warning')],
    damage,
    unexpectedExits: listNotes('unexpected-exit'),
    manualRecoveries: listNotes('manual-recovery'),
    ...(run.hasAnomaly && { failedRound: describeLastRound(run) }),
  };
  if (runError === undefined) return report;
  const notes = [`seed ${seed}`, ...report.damage];
  throw new ClusterError(runError.code, [runError.message, ...notes].join('; '), {
    cause: runError,
    remedies:
      runError.code === 'E_TIMEOUT'
        ? listRecoveryRemedies(command !== undefined)
        : runError.remedies,
    details: { ...runError.details, ...report },
  });
}

function rejectOption(name: string, expected: string, value: unknown): never {
  const message = `runFaults: ${name} must be ${expected}, not ${JSON.stringify(value)}`;
  throw new ClusterError('E_USAGE', message);
}

function listRecoveryRemedies(hasCommand: boolean): readonly Remedy[] {
  const commandRemedy =
    'add the option "recoveryCommand" if the service needs a manual step to start again';
  return [
    ...(hasCommand ? [] : ([commandRemedy] as const)),
    `increase the option "recoveryMs": ${describeSlowness()}`,
  ];
}
