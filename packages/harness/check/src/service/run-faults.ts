// Plans the faults for the user's service, runs them, and reports what they left out.
import { ClusterError } from '@corral/kit';
import type { Step } from '@corral/kit';
import { requireMatchingLayout } from '../engine/parse-schedule.js';
import {
  asClusterError,
  endedEarlyReason,
  planReplay,
  planWithoutFaults,
  runRounds,
  tooShortReason,
} from '../engine/runner.js';
import type { RoundPlan, RoundSource, RoundsRun } from '../engine/runner.js';
import { describeSituation } from '../engine/schedule.js';
import type { Schedule } from '../engine/schedule.js';
import { describeGaps } from '../report/facts.js';
import { listCoverageGaps } from './coverage.js';
import { defaultServiceFaults, explainExcluded, serviceFaultKinds } from './fault-kinds.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import { hasSeveralServices } from './project.js';
import type { ServiceLayout } from './project.js';
import { generateRounds, listSituations } from './generate-schedule.js';
import type { GeneratorOptions, PrimaryKnowledge } from './generate-schedule.js';
import type { RunningWorkload } from './node-readiness.js';
import { ProjectRun } from './project-run.js';
import type { ProjectSummary } from './project-run.js';
import { ServiceTarget } from './service-target.js';
import type { FaultableService, TargetOptions } from './service-target.js';
import { describeTime } from './unexpected-exits.js';
import { listTrafficGaps } from './traffic-gaps.js';
import type { Gap } from '../report/facts.js';

export type FaultRunOptions = {
  /** The same seed gives the same faults in the same order. */
  readonly seed: number;
  /** No fault is held beyond this time, but the last recovery may exceed it. */
  readonly forMs: number;
  /** Default: those of power-loss, kill, kill-unit, pause and partition that the cluster supports. */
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

export type FaultReport = Pick<RoundsRun, 'schedule' | 'situations' | 'notCovered' | 'damage'> & {
  readonly seed: number;
  /** The round after which a workload with `isReadRepeatable` showed an anomaly, which ended the run. */
  readonly failedRound?: string | undefined;
  /** Describes the exits of the service's units that no fault caused. */
  readonly unexpectedExits: readonly string[];
  /** Says when the recovery command had to run. */
  readonly manualRecoveries: readonly string[];
};

export type FaultRun = RoundsRun &
  Pick<ServiceTarget, 'isRecovered' | 'isAnomalyNew' | 'usesNodes' | 'lateWriteMs'> &
  Pick<FaultReport, 'unexpectedExits' | 'manualRecoveries'> & {
    /** Describes the writes that were acknowledged while all of the user's nodes were down. */
    readonly bypass: string | undefined;
    readonly trafficGaps: readonly Gap[];
    /** The services that got no fault. */
    readonly untouchedServices: readonly string[];
    /** The services whose shared volumes no power loss reaches. */
    readonly sharingServices: readonly string[];
    /** Set for a project with several services. */
    readonly project: ProjectSummary | undefined;
  };

export type PreparedOptions = FaultRunOptions &
  TargetOptions & {
    /** Runs every situation in full, even if that takes longer than `forMs`. */
    readonly runsAllSituations?: boolean;
    /** How long the service was left alone after its setup. That counts toward the rest before the first round. */
    readonly idleMs?: number;
    /** Called before the first round, with the nodes that acknowledge writes if the clients are known to use them. */
    readonly onReady?: (
      writers: readonly string[] | undefined,
      primaries: readonly string[],
    ) => void;
  };

/** The rest before the first round. A service may accept writes before its nodes have all found each other. */
const warmUpMs = 6_000;

/**
 * Throws `ClusterError` E_CONFIG or E_FAULT_UNAVAILABLE if the options do not fit the cluster. The returned
 * function runs the faults once the workloads have started, and returns the errors of the rounds in its result.
 */
export function prepareFaults(
  service: FaultableService,
  options: PreparedOptions,
): (workloads: readonly RunningWorkload[], hasNoPrimary?: boolean) => Promise<FaultRun> {
  const { layout = service.layout } = options;
  const { seed, forMs: timeMs, faults, corrupt: corruptFiles, schedule, signal } = options;
  const optional = corruptFiles === undefined ? [] : (['corrupt'] as const);
  for (const kind of [...(faults ?? []), ...optional]) requireAvailable(kind, layout);
  if (schedule !== undefined) requireMatchingLayout(schedule, layout);
  const requested = [...new Set([...(faults ?? defaultServiceFaults), ...optional])];
  const kinds = requested.filter((kind) => explainExcluded(kind, layout) === undefined);
  const isGenerated = schedule === undefined && kinds.length > 0;
  const generatorOptions = { seed, kinds, corruptFiles };
  return async (workloads, hasNoPrimary = false) => {
    const target = new ServiceTarget(service, workloads, { ...options, hasNoPrimary });
    const observe = async () => {
      using _ = options.watchRecovery?.();
      const writers = await target.observeRoles();
      return { writers, primaries: await target.findPrimaries(layout.targets) };
    };
    const { writers, primaries } = await observe();
    const needsBaseline = (isGenerated || schedule !== undefined) && !target.isAnomalous;
    const baselineError = needsBaseline
      ? await target.measureBaseline().then(() => undefined, asClusterError)
      : undefined;
    options.onReady?.(target.usesNodes ? writers : undefined, primaries);
    await using project =
      layout.isProbed === true || hasSeveralServices(layout)
        ? new ProjectRun(service, target, generatorOptions, { writers, primaries })
        : undefined;
    const planRounds = async (): Promise<RoundPlan<RoundSource>> => {
      if (target.isAnomalous || baselineError) return { first: [] };
      if (schedule !== undefined) return planReplay(schedule);
      if (!isGenerated) return planWithoutFaults(timeMs);
      if (project !== undefined) return project.plan.create(options.runsAllSituations === true);
      const primary = hasNoPrimary ? 'none' : primaries.length > 0 ? 'known' : 'unknown';
      return planService(layout, { ...generatorOptions, primary }, options);
    };
    const run = await runRounds(target, await planRounds(), { ...options, timeMs });
    let runError = baselineError ?? run.runError;
    if (signal?.aborted === true) runError ??= asClusterError(signal.reason);
    if (isGenerated && Object.keys(run.faults).length === 0 && !target.isAnomalous)
      runError ??= asClusterError(`no fault was injected: ${run.notCovered[0] ?? tooShortReason}`);
    if (runError === undefined && !target.isAnomalous)
      runError = await target.confirmRecovery().then(() => undefined, asClusterError);
    const hasAnomaly = target.isAnomalous;
    const endReason = runError === undefined && !hasAnomaly ? tooShortReason : endedEarlyReason;
    const { finding: bypass, hasSeenOutage } = target.bypassDetector;
    const notCovered = [...describeGaps(target.gaps)];
    if (isGenerated && !hasSeenOutage && endReason === tooShortReason)
      notCovered.push(
        'a client that bypasses the service (no request met an outage of all nodes with your units)',
      );
    const trafficGaps = listTrafficGaps(target.clients, run.injected);
    for (const { subject, reason } of trafficGaps) notCovered.push(`${subject} (${reason})`);
    await target.updateExits();
    const ending = { ...run, hasAnomaly, runError };
    const coverage = schedule === undefined ? { requested, endReason } : undefined;
    const summary = await project?.summarize(ending, coverage);
    const jobs = summary?.jobs ?? [];
    const omitted = (service.userUnits ?? []).filter(
      (unit) => !(unit in layout.nodesByUnit) && !jobs.some((job) => job.unit === unit),
    );
    const serviceGaps =
      project === undefined && coverage !== undefined
        ? listCoverageGaps(run, layout, requested, endReason)
        : [];
    return {
      ...ending,
      unexpectedExits: target.exits.describe(run.periods),
      manualRecoveries: target.manualRecoveries.map(
        ({ at, after }) => `${describeTime(at, run.periods)} (${after})`,
      ),
      bypass,
      trafficGaps,
      isRecovered: target.isRecovered,
      isAnomalyNew: target.isAnomalyNew,
      usesNodes: target.usesNodes,
      lateWriteMs: target.lateWriteMs,
      project: summary,
      sharingServices: layout.services.flatMap(({ name, sharesVolume }) =>
        sharesVolume === true ? name : [],
      ),
      untouchedServices: (
        summary?.untouched ?? layout.services.filter(({ unit }) => omitted.includes(unit))
      ).map(({ name }) => name),
      notCovered: [
        ...(omitted.length === 0 ? [] : [`${omitted.join(' and ')} (not among the checked units)`]),
        ...(summary?.gaps.major ?? []),
        ...run.notCovered,
        ...notCovered,
        ...target.exits.notCovered,
        ...(summary?.gaps.minor ?? serviceGaps),
      ],
    };
  };
}

/** Plans the rounds of a single replicated service. */
function planService(
  layout: ServiceLayout,
  generatorOptions: GeneratorOptions & { readonly primary: PrimaryKnowledge },
  { idleMs = 0, forMs, runsAllSituations = false }: PreparedOptions,
): RoundPlan {
  const { kinds, primary } = generatorOptions;
  const situations = listSituations(layout, kinds, primary).map((round, i) => ({
    ...round,
    ...(i === 0 && { restMs: Math.min(warmUpMs - idleMs, Math.round(forMs / 10)) }),
    // Only a round with a group gives up a pointless wait early. With a primary, that wait may be a failover.
    ...(primary === 'none' && { group: layout.targets }),
  }));
  const first = runsAllSituations ? situations : [];
  function* generateLater() {
    yield* situations.slice(first.length);
    yield* generateRounds(layout, generatorOptions);
  }
  return {
    first,
    later: generateLater(),
    expected: situations.flatMap((round) => describeSituation(round) ?? []),
  };
}

function requireAvailable(kind: ServiceFaultKind, layout: ServiceLayout): void {
  if (!serviceFaultKinds.includes(kind)) {
    const message = `unknown fault "${kind}"; expected one of: ${serviceFaultKinds.join(' ')}`;
    throw new ClusterError('E_CONFIG', message);
  }
  const reason = explainExcluded(kind, layout);
  if (reason === undefined) return;
  throw new ClusterError('E_FAULT_UNAVAILABLE', `cannot use ${kind} on ${layout.unit}: ${reason}`, {
    remedies: [`change the cluster file, or leave ${kind} out of the faults`],
  });
}
