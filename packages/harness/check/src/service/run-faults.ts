// Plans the faults for the user's service, runs them, and reports what they left out.
import type { Operation } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';
import { requireMatchingLayout } from '../engine/parse-schedule.js';
import {
  asClusterError,
  planReplay,
  planWithoutFaults,
  runRounds,
  tooShortReason,
} from '../engine/runner.js';
import type { RoundPlan, RoundSource, RoundsRun } from '../engine/runner.js';
import type { Schedule } from '../engine/schedule.js';
import { describeGaps } from '../report/facts.js';
import { defaultServiceFaults, listAvailableKinds, requireAvailable } from './fault-kinds.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import { FaultPlan } from './fault-plan.js';
import type { PlanOptions } from './fault-plan.js';
import type { RunningWorkload } from '../workload/service-workload.js';
import { ServiceTarget } from './service-target.js';
import type { TargetOptions } from './service-target.js';
import { describeTime } from './unexpected-exits.js';
import { listTrafficGaps } from './traffic-gaps.js';
import type { Gap, Note } from '../report/facts.js';
import type { FaultableService } from './checked-service.js';
import { summarizeProject } from './project-summary.js';
import type { ProjectSummary } from './project-summary.js';
import { ReadSampler } from './read-sampler.js';

export type FaultRunOptions = {
  /** The same seed gives the same faults in the same order. */
  readonly seed: number;
  /** No fault is held beyond this time, but the last recovery may exceed it. */
  readonly forMs: number;
  /** Default: those of power-loss, kill, kill-unit, pause, partition and ip-change that the cluster supports. */
  readonly faults?: readonly ServiceFaultKind[] | undefined;
  /** Adds `corrupt` to the kinds, and limits it to the files that match this pattern. */
  readonly corrupt?: string | undefined;
  /** Replays these rounds in full, instead of generating any. */
  readonly schedule?: Schedule | undefined;
  /** How long the service may take to recover from a round. Default: 60,000. */
  readonly recoveryMs?: number | undefined;
  readonly onProgress?: ((step: Step) => void) | undefined;
  /** Heals the current faults, and ends the run. */
  readonly signal?: AbortSignal | undefined;
};

export type FaultReport = Pick<RoundsRun, 'schedule' | 'situations' | 'damage'> & {
  /** What the run did not test, with the reasons. */
  readonly notCovered: readonly string[];
  readonly seed: number;
  /** The round after which a workload with `isReadRepeatable` showed an anomaly, which ended the run. */
  readonly failedRound?: string | undefined;
  /** Describes the exits of the service's units that no fault caused. */
  readonly unexpectedExits: readonly string[];
  /** Says when the recovery command had to run. */
  readonly manualRecoveries: readonly string[];
};

export type FaultRun = RoundsRun &
  Pick<ServiceTarget, 'isRecovered' | 'isAnomalyNew' | 'usesNodes' | 'lateWriteMs'> & {
    readonly notes: readonly Note[];
    readonly project: ProjectSummary;
  };

export type PreparedOptions = FaultRunOptions &
  TargetOptions &
  Pick<PlanOptions, 'runsAllSituations' | 'idleMs'> & {
    /** Called before the first round, with the nodes that acknowledge writes if the clients are known to use them. */
    readonly onReady?: (
      writers: readonly string[] | undefined,
      primaries: readonly string[],
    ) => void;
  };

/**
 * Throws `ClusterError` E_CONFIG or E_FAULT_UNAVAILABLE if the options do not fit the cluster. The returned
 * function runs the faults once the workloads have started, and returns the errors of the rounds in its result.
 */
export function prepareFaults(
  service: FaultableService,
  options: PreparedOptions,
): (workloads: readonly RunningWorkload[], hasNoPrimary?: boolean) => Promise<FaultRun> {
  const { layout = service.layout } = options;
  const { forMs: timeMs, faults, corrupt: corruptFiles, schedule, signal } = options;
  const optional = corruptFiles === undefined ? [] : (['corrupt'] as const);
  for (const kind of [...(faults ?? []), ...optional]) requireAvailable(kind, layout);
  if (schedule !== undefined) requireMatchingLayout(schedule, layout);
  const kinds = [...new Set([...(faults ?? defaultServiceFaults), ...optional])];
  const isGenerated = schedule === undefined && listAvailableKinds(kinds, layout).length > 0;
  return async (workloads, hasNoPrimary = false) => {
    const servingSince = systemClock.now();
    // An interruption ends the requests in flight, which says nothing about the last round.
    let interruptedAt = Infinity;
    signal?.addEventListener('abort', () => (interruptedAt = systemClock.now()));
    const isUninterrupted = ({ returnedAt = 0 }: Pick<Operation, 'returnedAt'>): boolean =>
      returnedAt < interruptedAt;
    const target = new ServiceTarget(service, workloads, { ...options, hasNoPrimary });
    const observe = async () => {
      using _ = options.watchRecovery?.();
      const writers = await target.observeRoles();
      return { writers, primaries: await target.findPrimaries(layout.targets) };
    };
    const { writers, primaries } = await observe();
    await using sampler = new ReadSampler(target.clients);
    target.verifiesEveryRound = true;
    const planOptions = { ...options, kinds, corruptFiles, servingSince };
    const plan = new FaultPlan(layout, planOptions, {
      primaries,
      hasNoPrimary,
      service,
      hasQueuedWrites: (time) => layout.isProbed !== true && sampler.hasQueuedWrites(time),
      getRecoveryMs: () => target.lastRecoveryMs,
      onRandomRounds: () => (target.verifiesEveryRound = false),
    });
    const needsBaseline = (isGenerated || schedule !== undefined) && !target.isAnomalous;
    // Whatever delays the first fault also prolongs the rest after each restart, so these run at once.
    const baselineError = await Promise.all([
      needsBaseline ? target.measureBaseline() : undefined,
      isGenerated ? plan.prepare() : undefined,
    ]).then(() => undefined, asClusterError);
    if (baselineError === undefined)
      options.onReady?.(target.usesNodes ? writers : undefined, primaries);
    const planRounds = (): RoundPlan<RoundSource> => {
      if (target.isAnomalous || baselineError) return { first: [] };
      if (schedule !== undefined) return planReplay(schedule);
      return isGenerated ? plan : { ...planWithoutFaults(timeMs), gaps: plan.gaps };
    };
    const run = await runRounds(target, planRounds(), { ...options, timeMs });
    let runError = baselineError ?? run.runError;
    if (signal?.aborted === true) runError ??= asClusterError(signal.reason);
    if (isGenerated && Object.keys(run.faults).length === 0 && !target.isAnomalous) {
      const [reason] = describeGaps(run.gaps.filter(({ kind }) => kind !== 'left-out'));
      runError ??= asClusterError(`no fault was injected: ${reason ?? tooShortReason}`);
    }
    if (runError === undefined && !target.isAnomalous)
      runError = await target.confirmRecovery().then(() => undefined, asClusterError);
    const hasAnomaly = target.isAnomalous;
    await target.updateExits();
    const ending = { ...run, hasAnomaly, runError };
    const project = summarizeProject(ending, target, {
      jobNodes: await service.listJobs().catch(() => []),
      endReason: schedule === undefined ? explainEnd(run) : 'not in the schedule',
      operations: target.clients
        .flatMap(({ history }) => history.operations.filter(isUninterrupted))
        .sort((a, b) => (a.returnedAt ?? 0) - (b.returnedAt ?? 0)),
      samples: sampler.samples.filter(isUninterrupted),
      exits: target.exits.all,
      hasRejectingNodes: writers.length > 0 && writers.length < layout.clientNodes.length,
    });
    const { isRecovered, isAnomalyNew, usesNodes, lateWriteMs } = target;
    const finished = { ...ending, project, isRecovered, isAnomalyNew, usesNodes, lateWriteMs };
    const gaps = listGaps(service, target, finished, isGenerated);
    return { ...finished, gaps, notes: await listNotes(service, target, finished) };
  };
}

/** Says why a generated schedule had no more rounds. */
function explainEnd({ gaps }: RoundsRun): string {
  const isShort = gaps.some(({ kind }) => kind === 'out-of-time');
  return isShort ? tooShortReason : 'no requested fault applies to it';
}

function listGaps(
  { userUnits }: FaultableService,
  target: ServiceTarget,
  { gaps, injected, hasAnomaly, runError, project }: Omit<FaultRun, 'notes'>,
  isGenerated: boolean,
): readonly Gap[] {
  const hasFailed = runError !== undefined || hasAnomaly;
  const omitted = userUnits.filter(
    (unit) =>
      !(unit in target.layout.nodesByUnit) && !project.jobs.some((job) => job.unit === unit),
  );
  const reason = 'not among the checked units';
  return [
    ...omitted.map((subject): Gap => ({ kind: 'left-out', subject, reason })),
    ...gaps,
    ...target.gaps,
    ...target.bypassDetector.listGaps(isGenerated && !hasFailed),
    // A failure cuts the traffic short, so advice on the traffic would mislead.
    ...(hasFailed ? [] : listTrafficGaps(target.clients, injected)),
  ];
}

async function listNotes(
  service: FaultableService,
  { exits, manualRecoveries }: ServiceTarget,
  { periods, faults, hasAnomaly, runError, project }: Omit<FaultRun, 'notes'>,
): Promise<readonly Note[]> {
  const hasFinding = hasAnomaly || runError?.code === 'E_TIMEOUT';
  const clues = hasFinding
    ? await service.findClues(periods.at(-1)?.from ?? 0).catch(() => [])
    : [];
  const names = Object.keys(faults).length === 0 ? [] : project.untouched.map(({ name }) => name);
  return [
    ...exits.describe(periods).map((text): Note => ({ kind: 'unexpected-exit', text })),
    ...manualRecoveries.map(({ at, after }): Note => ({
      kind: 'manual-recovery',
      text: `${describeTime(at, periods)} (${after})`,
    })),
    ...clues.map((text): Note => ({ kind: 'clue', text })),
    ...service.listNotes(),
    ...(names.length === 0 ? [] : [{ kind: 'untouched', names } as const]),
  ];
}
