// Runs a schedule of faults against the user's service. After each round, the service's unit must run on
// every node, and the workloads must make progress again.
import { setMaxListeners } from 'node:events';
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';
import { formatSeconds } from '@corral/kit/internal';
import { recoveryTimeoutMs } from '../check/fault-cycle.js';
import { Nemesis } from '../check/nemesis.js';
import { asClusterError } from '../check/run.js';
import { describeDamage } from '../faults.js';
import type { FaultReach, FaultRecord, FaultSpec } from '../faults.js';
import type { ServiceWorkload } from '../workload/service-workload.js';
import { listCoverageGaps } from './coverage.js';
import { generateRounds } from './generate-schedule.js';
import { requireMatchingLayout } from './parse-schedule.js';
import {
  defaultServiceFaults,
  describeRounds,
  describeScheduledFault,
  explainUnavailable,
  serviceFaultKinds,
  toFaultSpec,
} from './schedule.js';
import type {
  Round,
  Schedule,
  ScheduledFault,
  ServiceFaultKind,
  ServiceLayout,
} from './schedule.js';

/** The part of a cluster that a schedule needs. */
export interface FaultableService {
  readonly layout: ServiceLayout;
  inject(
    spec: FaultSpec,
    options: { readonly forMs: number; readonly onReach: (reach: FaultReach) => void },
  ): Promise<FaultRecord | undefined>;
  heal(faults: readonly FaultRecord[]): Promise<unknown>;
  /** Starts the unit if it is down, and waits until it stays up. Returns the unit's state if it does not. */
  restoreUnit(node: string, withinMs: number, signal?: AbortSignal): Promise<string | undefined>;
}

export type FaultRunOptions = {
  /** The same seed gives the same faults in the same order. */
  readonly seed: number;
  /** No fault is held beyond this time, but the last recovery may exceed it. */
  readonly forMs: number;
  /** Default: every kind that the cluster supports, except `corrupt`. */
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

export type FaultReport = {
  readonly seed: number;
  /** The faults that were injected. */
  readonly schedule: Schedule;
  /** The faults that were left out or that missed the service, with the reasons. */
  readonly notCovered: readonly string[];
  /** Describes each file that was corrupted. */
  readonly damage: readonly string[];
};

/** From a round's first injection until the service had recovered, in the time of `systemClock.now()`. */
export type Period = { readonly from: number; readonly to: number };

export type FaultRun = FaultReport & {
  /** When each round of the injected schedule ran. */
  readonly periods: readonly Period[];
  /** When the last fault had been healed, in the time of `periods`, or -Infinity without a fault. */
  readonly healedAt: number;
  /** What ended the run early. Its code is E_TIMEOUT only if the service did not recover. */
  readonly runError: ClusterError | undefined;
};

/** The reason in `notCovered` for the faults that a longer run would have injected. */
export const tooShortReason = 'the run was too short';
/** Faults heal by themselves this long after their planned end, in case this process dies first. */
const autoHealMarginMs = 120_000;
/** A single acknowledgment may be the late response to a write from before the fault. */
const recoveryWrites = 10;
const unitCheckMs = 5_000;

export class FaultRunner {
  readonly #service: FaultableService;
  readonly #options: FaultRunOptions;
  readonly #kinds: readonly ServiceFaultKind[];
  readonly #rounds: Round[] = [];
  readonly #periods: Period[] = [];
  readonly #misses = new Set<string>();
  readonly #damage: string[] = [];
  #healedAt = -Infinity;
  #workloads: readonly Pick<ServiceWorkload, 'progress'>[] = [];

  /** Throws `ClusterError` E_CONFIG or E_FAULT_UNAVAILABLE if the options do not fit the cluster. */
  constructor(service: FaultableService, options: FaultRunOptions) {
    const { faults, corrupt, schedule } = options;
    const optional = corrupt === undefined ? [] : (['corrupt'] as const);
    for (const kind of [...(faults ?? []), ...optional]) requireAvailable(kind, service.layout);
    if (schedule !== undefined) requireMatchingLayout(schedule, service.layout);
    this.#service = service;
    this.#options = options;
    this.#kinds = [...new Set([...(faults ?? defaultServiceFaults), ...optional])];
  }

  /** The workloads must be running. Errors are returned in the result, not thrown. */
  async run(workloads: readonly Pick<ServiceWorkload, 'progress'>[]): Promise<FaultRun> {
    const { layout } = this.#service;
    const { seed, forMs, corrupt: corruptFiles, schedule, onProgress, signal } = this.#options;
    this.#workloads = workloads;
    const kinds = this.#kinds.filter((kind) => explainUnavailable(kind, layout) === undefined);
    const isGenerated = schedule === undefined && kinds.length > 0;
    const nemesis = new Nemesis<Round>(
      {
        first: schedule?.rounds ?? (isGenerated ? [] : [{ restMs: 0, holdMs: forMs, faults: [] }]),
        later: isGenerated ? generateRounds(layout, { seed, kinds, corruptFiles }) : [],
        nameOf: () => `round ${this.#rounds.length + 1}`,
        strike: (round, { hold }) => this.#runRound(round, hold),
      },
      { ...(onProgress && { onProgress }), ...(signal && { signal }) },
    );
    let runError: ClusterError | undefined;
    try {
      await nemesis.run(systemClock.now() + forMs);
      signal?.throwIfAborted();
      if (isGenerated) this.#requireInjection();
    } catch (error) {
      runError = asClusterError(error);
    }
    const endReason = runError === undefined ? tooShortReason : 'the run ended early';
    const gaps =
      schedule === undefined
        ? listCoverageGaps(this.#rounds, layout, this.#kinds, endReason)
        : ['all other faults (the run replayed a schedule)'];
    return {
      seed,
      schedule: { version: 1, rounds: this.#rounds },
      notCovered: [...this.#misses, ...gaps],
      damage: this.#damage,
      periods: this.#periods,
      healedAt: this.#healedAt,
      runError,
    };
  }

  #requireInjection(): void {
    if (this.#rounds.some(({ faults }) => faults.length > 0)) return;
    const [reason = tooShortReason] = this.#misses;
    throw new ClusterError('E_FAILED', `no fault was injected: ${reason}`);
  }

  async #runRound(plan: Round, hold: (ms: number) => Promise<void>): Promise<string> {
    const { signal } = this.#options;
    const round = { ...plan, holdMs: Math.round(plan.holdMs), faults: [] as ScheduledFault[] };
    const period = { from: systemClock.now(), to: Infinity };
    this.#rounds.push(round);
    this.#periods.push(period);
    const active: FaultRecord[] = [];
    let heldUntil: number;
    try {
      // Count only the scheduled waits, not the time that injections take, so that a slow host does not
      // shorten the faults.
      let elapsedMs = 0;
      for (const fault of plan.faults.filter(({ atMs }) => atMs <= round.holdMs)) {
        await hold(fault.atMs - elapsedMs);
        signal?.throwIfAborted();
        elapsedMs = fault.atMs;
        const records = await this.#inject(fault, round.holdMs);
        if (records === undefined) continue;
        round.faults.push(fault);
        active.push(...records);
      }
      await hold(round.holdMs - elapsedMs);
      heldUntil = systemClock.now();
    } finally {
      if (signal?.aborted === true)
        round.holdMs = Math.min(round.holdMs, Math.ceil(systemClock.now() - period.from));
      await this.#service.heal(active).catch((error: unknown) => {
        throw toHarnessError(`cannot heal ${describeRounds([round])}`, error);
      });
      if (round.faults.length > 0) this.#healedAt = systemClock.now();
    }
    const healedAt = systemClock.now();
    await this.#waitForRecovery(round);
    period.to = systemClock.now();
    return `${describeRounds([round])} · healed in ${formatSeconds(healedAt - heldUntil)} · recovered ${formatSeconds(period.to - healedAt)} later`;
  }

  /** Returns the records to heal, or undefined if the fault found nothing to hit. */
  async #inject(
    fault: ScheduledFault,
    holdMs: number,
  ): Promise<readonly FaultRecord[] | undefined> {
    const text = describeScheduledFault(fault);
    try {
      const spec = toFaultSpec(fault, this.#service.layout.unit, this.#options.seed);
      const record = await this.#service.inject(spec, {
        forMs: fault.kind === 'kill-unit' ? 0 : holdMs + autoHealMarginMs,
        onReach: ({ missed }) => {
          for (const { message } of missed)
            this.#misses.add(`part of a ${fault.kind} (${message})`);
        },
      });
      this.#damage.push(...(record?.damage ?? []).map(describeDamage));
      return record === undefined ? [] : [record];
    } catch (error) {
      // Skip a fault that finds no process to kill or no file to corrupt. The unit may have exited because of
      // an overlapping fault, and its files may not exist yet.
      const hasNoTarget =
        (fault.kind === 'kill-unit' && errorMessage(error).includes('found no process')) ||
        (fault.kind === 'corrupt' && hasErrorCode(error, 'E_FAULT_UNAVAILABLE'));
      // Never skip a fault when replaying a schedule, because the run could then pass as if the bug were
      // fixed.
      if (!hasNoTarget || this.#options.schedule !== undefined)
        throw toHarnessError(`cannot inject ${text}`, error);
      this.#misses.add(`${text} (${errorMessage(error)})`);
      return undefined;
    }
  }

  async #waitForRecovery(round: Round): Promise<void> {
    const { recoveryMs = recoveryTimeoutMs, signal } = this.#options;
    const { unit, targets } = this.#service.layout;
    const workloadProblems = this.#workloads.map((workload) =>
      workload.progress(recoveryWrites, recoveryMs, signal).then(
        () => [],
        (error: unknown) => {
          if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
          return errorMessage(error);
        },
      ),
    );
    const workloadsSettled = new AbortController();
    setMaxListeners(0, workloadsSettled.signal);
    void Promise.allSettled(workloadProblems).then(() => workloadsSettled.abort());
    const downNodes: string[] = [];
    const unitProblems = targets.map(async (node) => {
      // Keep checking the unit until the waits for the workloads have ended. A unit may exit some time after
      // the healing, for example when it notices that its lease has expired.
      for (;;) {
        const isLastCheck = workloadsSettled.signal.aborted;
        const state = await this.#service.restoreUnit(node, recoveryMs, signal);
        if (state !== undefined) {
          downNodes.push(node);
          return `${unit} never returned on ${node}: ${state}`;
        }
        if (isLastCheck) return [];
        await systemClock
          .sleep(unitCheckMs, { signal: workloadsSettled.signal })
          .catch(() => undefined);
      }
    });
    const problems = (await Promise.all([...unitProblems, ...workloadProblems])).flat();
    if (problems.length === 0) return;
    throw new ClusterError(
      'E_TIMEOUT',
      `the service did not recover within ${recoveryMs / 1_000} s after ${describeRounds([round])}: ${problems.join('; ')}`,
      { details: downNodes.length === 0 ? {} : { downNodes } },
    );
  }
}

function requireAvailable(kind: ServiceFaultKind, layout: ServiceLayout): void {
  if (!serviceFaultKinds.includes(kind)) {
    const message = `unknown fault "${kind}"; expected one of: ${serviceFaultKinds.join(' ')}`;
    throw new ClusterError('E_CONFIG', message);
  }
  const reason = explainUnavailable(kind, layout);
  if (reason === undefined) return;
  throw new ClusterError('E_FAULT_UNAVAILABLE', `cannot use ${kind} on ${layout.unit}: ${reason}`, {
    remedies: [`change the cluster file, or leave ${kind} out of the faults`],
  });
}

/** Replaces the error's code, so that a timeout of Corral's own does not count against the service. */
function toHarnessError(attempt: string, cause: unknown): ClusterError {
  return new ClusterError('E_FAILED', `${attempt}: ${errorMessage(cause)}`, { cause });
}
