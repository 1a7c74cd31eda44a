// Generates a check's faults from a seed. The same seed gives the same sequence of faults. Targets
// are chosen by role (leader or follower), and mapped to node names only when a fault is injected.
import type { Prng } from '@corral/kit';
import { getDescriptor, isNodeKind, linksBetween, needsMachineControl } from '../faults.js';
import type { CheckFaultKind, Fault, FaultSpec, DirectedLink } from '../faults.js';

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

/**
 * The shortest duration of a random fault. Election timeouts are 1 to 2 s, so a fault that lasts between
 * `holdMsMin` and `holdMsMax` may or may not trigger an election.
 */
export const holdMsMin = 300;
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

/**
 * Converts a planned fault, whose targets are indexes, into faults on named nodes and links. `centralNames`
 * must list the leader first.
 */
export function toFaultSpecs(
  { kind, victims: targets, degree }: PlannedFault,
  centralNames: readonly string[],
  allNames: readonly string[],
): readonly FaultSpec[] {
  const targetNames = targets.flatMap((index) => centralNames[index] ?? []);
  const partitions = splitNodes(targetNames, centralNames, allNames);
  const links = partitions.flatMap(([group, others]) => linksBetween(group, others));
  if (kind === 'partition') return [{ kind: 'cut', links }];
  if (kind === 'one-way') {
    const oneWay = partitions.flatMap((partition) => oneWayLinks(partition, degree < 0.5));
    return [{ kind: 'cut', links: oneWay }];
  }
  const values = getDescriptor(kind).chooseValues?.(degree);
  if (!isNodeKind(kind)) return [{ kind, links, ...values } as Fault];
  // Older daemons do not accept a list of nodes in one fault, so inject a separate fault for each node. Disk,
  // clock and power faults do use a list, because every daemon that knows these kinds also accepts lists.
  const nodeLists = needsMachineControl(kind) ? [targetNames.join(',')] : targetNames;
  return nodeLists.map((node) => ({ kind, node, ...values }) as Fault);
}

type Partition = readonly [targets: readonly string[], others: readonly string[]];

function splitNodes(
  targetNames: readonly string[],
  centralNames: readonly string[],
  allNames: readonly string[],
): readonly Partition[] {
  if (targetNames.length < centralNames.length)
    return [[targetNames, allNames.filter((name) => !targetNames.includes(name))]];
  return targetNames.map((name, i) => [[name], targetNames.slice(i + 1)]);
}

function oneWayLinks([targets, others]: Partition, cutsOutgoing: boolean): readonly DirectedLink[] {
  const [from, to] = cutsOutgoing ? [targets, others] : [others, targets];
  return linksBetween(from, to, { oneWay: true });
}
