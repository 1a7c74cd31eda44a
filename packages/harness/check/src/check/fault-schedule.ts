// Generates a check's faults from a seed. The same seed gives the same sequence of faults. Targets
// are chosen by role (leader or follower), and mapped to node names only when a fault is injected.
import { seededPrng } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { holdMsMin, planWithoutFaults } from '../engine/runner.js';
import type { RoundPlan } from '../engine/runner.js';
import { toRole } from '../engine/schedule.js';
import type { Round, ScheduledFault } from '../engine/schedule.js';
import { getDescriptor } from '../faults.js';
import type { CheckFaultKind } from '../faults.js';

export { checkFaultKinds, checkLinkFaultKinds } from '../faults.js';
export type { CheckFaultKind };

export type PlannedFault = {
  readonly kind: CheckFaultKind;
  /**
   * The target nodes, as indexes into the list of central nodes. Index 0 is the leader, and the
   * others follow in the order of the cluster's status.
   */
  readonly victims: readonly number[];
  /** How long the cluster stays healthy before the fault. */
  readonly restMs: number;
  readonly holdMs: number;
  /**
   * A number from 0 to 1 that sets the fault's parameters, such as the amount of delay, or
   * the direction of a one-way cut.
   */
  readonly degree: number;
};

/** Election timeouts are 1 to 2 s, so a random fault may or may not trigger an election. */
const holdMsMax = 4_000;
const [restMsMin, restMsMax] = [300, 1_500];

/** The duration of each initial fault. It is long enough for an unresponsive leader to be replaced. */
const initialHoldMs = 2_200;
/**
 * The estimated total time for one initial fault, including the pause before it and the recovery.
 * Container nodes take longer.
 */
const initialFaultMs = 3_000;

/**
 * Plans one fault of each kind, in order, aimed at the leader. If `timeMs` is too short for all of
 * them, returns as many as fit, but at least one.
 */
export function planInitialFaults(
  kinds: readonly CheckFaultKind[],
  timeMs: number,
): readonly PlannedFault[] {
  const count = Math.max(1, Math.floor(timeMs / initialFaultMs));
  return kinds.slice(0, count).map((kind) => {
    return { kind, victims: [0], restMs: restMsMin, holdMs: initialHoldMs, degree: 0.5 };
  });
}

export function durationForAllKindsMs(kinds: readonly CheckFaultKind[]): number {
  return kinds.length * initialFaultMs;
}

/**
 * Yields an endless sequence of random faults. `central` is the number of central nodes, and each fault
 * targets at most `victimsMax` of them.
 */
export function* generateRandomFaults(
  prng: Prng,
  options: {
    readonly kinds: readonly CheckFaultKind[];
    readonly central: number;
    readonly victimsMax: number;
  },
): Generator<PlannedFault, never> {
  const { kinds, central: centralCount, victimsMax: targetsMax } = options;
  for (;;) {
    const kind = kinds[prng.below(kinds.length)] ?? 'kill';
    const count = 1 + prng.below(targetsMax);
    const candidates = Array.from({ length: centralCount }, (_, i) => i);
    // The leader matters most, so it is the first target half of the time.
    const firstTarget = prng.next() < 0.5 ? 0 : 1 + prng.below(Math.max(1, centralCount - 1));
    const targets = candidates.splice(Math.min(firstTarget, centralCount - 1), 1);
    while (targets.length < count)
      targets.push(...candidates.splice(prng.below(candidates.length), 1));
    const restMs = restMsMin + prng.below(restMsMax - restMsMin);
    const holdMs = holdMsMin + prng.below(holdMsMax - holdMsMin);
    yield { kind, victims: targets.sort((a, b) => a - b), restMs, holdMs, degree: prng.next() };
  }
}

/** Plans the initial faults, followed by random ones. `convert` turns each into a round. */
export function planSeededFaults(
  {
    faults: kinds,
    seed,
    timeMs,
  }: { readonly faults: readonly CheckFaultKind[]; readonly seed: number; readonly timeMs: number },
  size: { readonly central: number; readonly victimsMax: number },
  convert = toRound,
): RoundPlan {
  if (kinds.length === 0) return planWithoutFaults(timeMs);
  const later = generateRandomFaults(seededPrng(seed).fork('faults'), { kinds, ...size });
  return { first: planInitialFaults(kinds, timeMs).map(convert), later: later.map(convert) };
}

export function toRound({ kind, victims, restMs, holdMs, degree }: PlannedFault): Round {
  const values =
    kind === 'one-way'
      ? { incoming: degree >= 0.5 }
      : kind !== 'partition' && getDescriptor(kind).chooseValues?.(degree);
  return {
    restMs,
    holdMs,
    faults: [{ kind, nodes: victims.map(toRole), atMs: 0, ...values } as ScheduledFault],
  };
}
