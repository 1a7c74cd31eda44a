// The released functions that take a `PlannedFault`. Corral's checks do not use them.
import { formatSeconds, seededPrng, systemClock } from '@corral/kit';
import { isCentral } from '../cluster-view.js';
import { resolveRoles, toFaultSpecs } from '../engine/layout.js';
import { autoHealMarginMs } from '../engine/round.js';
import type { Round } from '../engine/schedule.js';
import { recoveryTimeoutMs } from '../engine/target.js';
import type { NamedStep } from '../engine/target.js';
import type { FaultSpec } from '../faults.js';
import { withoutWarnings } from '../inject-options.js';
import type { BreakableCluster, CheckedCluster } from './checked-cluster.js';
import { toEtcdLayout } from './etcd-target.js';
import { generateRandomFaults, mapLazily, planInitialFaults, toRound } from './fault-schedule.js';
import type { PlannedFault } from './fault-schedule.js';
import type { CheckOptions } from './options.js';
import { runWorkloads } from './run.js';
import type { CheckRun } from './run.js';

type NemesisPlan = {
  readonly steps?: readonly {
    readonly name: string;
    readonly run: (violated: AbortSignal) => Promise<string>;
  }[];
  readonly first: readonly PlannedFault[];
  readonly later?: Iterable<PlannedFault>;
  readonly nameOf: (fault: PlannedFault) => string;
  /** Injects the fault, heals it, waits for recovery, and describes what happened. */
  readonly strike: (
    fault: PlannedFault,
    context: {
      readonly end: number;
      readonly hold: (ms: number) => Promise<void>;
      readonly violated?: AbortSignal;
    },
  ) => Promise<string>;
};

export type FaultOutcome = {
  /** The affected nodes, such as "n2 (leader) n3". */
  readonly victims: string;
  /** The time from healing the fault until the cluster was healthy. */
  readonly healthyAfterMs: number;
};

/** Runs the chosen workloads under the faults of `plan`. Errors after the clients have started are returned, not thrown. */
export function runCheck(
  cluster: CheckedCluster,
  options: Omit<CheckOptions, 'faults'>,
  plan: NemesisPlan,
): Promise<CheckRun> {
  return runWorkloads(cluster, options, ({ violated, hasAnomaly }) => {
    // Rounds are created one at a time, so each can register its own function under its name.
    const steps: Record<string, NamedStep> = {};
    const toStep = (fault: PlannedFault): Round => {
      const step = plan.nameOf(fault);
      steps[step] = async ({ holdMs }, { deadline: end, hold }) => ({
        text: await plan.strike({ ...fault, holdMs }, { end, hold, violated }),
      });
      return { step, restMs: fault.restMs, holdMs: fault.holdMs, faults: [] };
    };
    function* generateFirst(): Generator<Round> {
      for (const { name, run } of plan.steps ?? []) {
        steps[name] = async () => ({ text: await run(violated) });
        yield { step: name, restMs: 0, holdMs: 0, faults: [] };
      }
      yield* mapLazily(plan.first, toStep);
    }
    const skip = (): Promise<undefined> => Promise.resolve(undefined);
    return {
      target: {
        layout: toEtcdLayout({ nodes: [] }),
        clients: [],
        hasAnomaly,
        steps,
        findPrimaries: () => Promise.resolve([]),
        waitUntilReady: skip,
      },
      plan: {
        first: generateFirst(),
        later:
          plan.later === undefined
            ? [{ restMs: options.timeMs, holdMs: 0, faults: [] }]
            : mapLazily(plan.later, toStep),
      },
    };
  });
}

export function createNemesisPlan(
  cluster: BreakableCluster,
  { faults: kinds, seed, timeMs }: Pick<CheckOptions, 'faults' | 'seed' | 'timeMs'>,
  victimsMax: number,
  central = cluster.plan.nodes.filter(isCentral).length,
): NemesisPlan {
  const later = generateRandomFaults(seededPrng(seed).fork('faults'), {
    kinds,
    central,
    victimsMax,
  });
  return {
    first: planInitialFaults(kinds, timeMs),
    ...(kinds.length > 0 && { later }),
    nameOf: ({ kind }) => kind,
    strike: async (fault, { hold, violated: signal }) => {
      const inject = (spec: FaultSpec) =>
        cluster.inject(spec, withoutWarnings(fault.holdMs + autoHealMarginMs.etcd));
      const { victims, healthyAfterMs } = await runFaultCycle(cluster, fault, {
        inject,
        hold,
        signal,
      });
      return `${victims} · healthy ${formatSeconds(healthyAfterMs)} after healing`;
    },
  };
}

/**
 * Injects `fault`, holds it for its duration, heals it, and waits until the cluster is healthy. Rejects if
 * the cluster does not recover, or if `signal` aborts. The injected fault may still be active in that case.
 */
export async function runFaultCycle(
  cluster: Pick<BreakableCluster, 'settle' | 'heal' | 'waitFor'>,
  fault: PlannedFault,
  actions: {
    readonly inject: (spec: FaultSpec) => Promise<unknown>;
    readonly hold: (ms: number) => Promise<unknown>;
    readonly signal?: AbortSignal | undefined;
  },
): Promise<FaultOutcome> {
  const { signal } = actions;
  const status = await cluster.settle({ withinMs: recoveryTimeoutMs, signal });
  const layout = toEtcdLayout(status);
  const victims = fault.victims.filter((index) => index < layout.targets.length);
  const { faults } = resolveRoles(
    toRound({ ...fault, victims }),
    layout,
    status.leader ?? undefined,
  );
  for (const spec of faults.flatMap((resolved) => toFaultSpecs(resolved, layout)))
    await actions.inject(spec);
  await actions.hold(fault.holdMs);
  const healedAt = systemClock.now();
  await cluster.heal();
  await cluster.waitFor.healthy({ within: recoveryTimeoutMs, signal });
  const names = faults.flatMap(({ nodes }) => nodes);
  return {
    victims: names.map((name) => (name === status.leader ? `${name} (leader)` : name)).join(' '),
    healthyAfterMs: systemClock.now() - healedAt,
  };
}
