// Plans the faults for the user's service, runs them, and reports what they left out.
import { ClusterError } from '@corral/kit';
import type { Step } from '@corral/kit';
import { requireMatchingLayout } from '../engine/parse-schedule.js';
import { asClusterError, planReplay, planWithoutFaults, runRounds } from '../engine/runner.js';
import type { RoundsRun } from '../engine/runner.js';
import type { Schedule } from '../engine/schedule.js';
import { listCoverageGaps } from './coverage.js';
import { defaultServiceFaults, explainExcluded, serviceFaultKinds } from './fault-kinds.js';
import type { ServiceFaultKind, ServiceLayout } from './fault-kinds.js';
import { generateRounds } from './generate-schedule.js';
import { createServiceTarget } from './service-target.js';
import type { FaultableService, RunningWorkload } from './service-target.js';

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

export type FaultReport = Pick<RoundsRun, 'schedule' | 'notCovered' | 'damage'> & {
  readonly seed: number;
};

/** The reason in `notCovered` for the faults that a longer run would have injected. */
export const tooShortReason = 'the run was too short';

/**
 * Throws `ClusterError` E_CONFIG or E_FAULT_UNAVAILABLE if the options do not fit the cluster. The returned
 * function runs the faults once the workloads have started, and returns errors in its result.
 */
export function prepareFaults(
  service: FaultableService,
  options: FaultRunOptions,
): (workloads: readonly RunningWorkload[]) => Promise<RoundsRun> {
  const { layout } = service;
  const { seed, forMs: timeMs, faults, corrupt: corruptFiles, schedule, signal } = options;
  const optional = corruptFiles === undefined ? [] : (['corrupt'] as const);
  for (const kind of [...(faults ?? []), ...optional]) requireAvailable(kind, layout);
  if (schedule !== undefined) requireMatchingLayout(schedule, layout);
  const requested = [...new Set([...(faults ?? defaultServiceFaults), ...optional])];
  const kinds = requested.filter((kind) => explainExcluded(kind, layout) === undefined);
  const isGenerated = schedule === undefined && kinds.length > 0;
  return async (workloads) => {
    const target = createServiceTarget(service, workloads, options);
    const plan = isGenerated
      ? { first: [], later: generateRounds(layout, { seed, kinds, corruptFiles }) }
      : schedule === undefined
        ? planWithoutFaults(timeMs)
        : planReplay(schedule);
    const run = await runRounds(target, plan, { ...options, timeMs });
    let { runError } = run;
    if (signal?.aborted === true) runError ??= asClusterError(signal.reason);
    if (isGenerated && Object.keys(run.faults).length === 0)
      runError ??= asClusterError(`no fault was injected: ${run.notCovered[0] ?? tooShortReason}`);
    const endReason = runError === undefined ? tooShortReason : 'the run ended early';
    const gaps =
      schedule === undefined
        ? listCoverageGaps(run.schedule.rounds, layout, requested, endReason)
        : ['all other faults (the run replayed a schedule)'];
    return { ...run, notCovered: [...run.notCovered, ...gaps], runError };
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
