// What is broken next, drawn from a seed: same seed, same faults in the same order, on nodes of the same
// roles. Who these are is known when it happens.
import type { Prng } from '@corral/kit';
import { isNodeKind, linkFaultKinds, linksBetween, nodeFaultKinds } from '../faults.js';
import type { FaultSpec, LinkFaultKind, LinkName, NodeFaultKind } from '../faults.js';

/**
 * As `corral fault` has them; `partition` cuts the victims off from all others, `one-way` one way. Where
 * all central nodes are victims, each is cut off from each.
 */
export type StrikeKind = NodeFaultKind | 'partition' | 'one-way' | Exclude<LinkFaultKind, 'cut'>;

/** Those that need a second central node: what they break is between two. */
export const linkKinds: readonly StrikeKind[] = linkFaultKinds.flatMap((kind) =>
  kind === 'cut' ? (['partition', 'one-way'] as const) : [kind],
);

export const strikeKinds: readonly StrikeKind[] = [...nodeFaultKinds, ...linkKinds];

export type Strike = {
  readonly kind: StrikeKind;
  /** Places among the central nodes, where the leader is first and the others follow by name. */
  readonly victims: readonly number[];
  /** All is well for so long before it. */
  readonly restMs: number;
  readonly holdMs: number;
  /** 0 to 1: the way of a one-way cut, the delay, the loss. */
  readonly degree: number;
};

/** Election time-outs are 1 to 2 s: some faults are over before, others last longer. */
export const holdMsMin = 300;
const holdMsMax = 4_000;
const [restMsMin, restMsMax] = [300, 1_500];

/** Long enough for a leader that does not answer to be replaced. */
const firstHoldMs = 2_200;
/** For a first strike with its rest and the recovery; a node of the container runtime takes longer. */
const firstStrikeMs = 3_000;

/**
 * What a check of `timeMs` begins with, and leaves out under no circumstances: the leader is struck by
 * each of `kinds`, in their order; by the first ones alone, at least one, where time is short.
 */
export function firstStrikes(kinds: readonly StrikeKind[], timeMs: number): readonly Strike[] {
  const room = Math.max(1, Math.floor(timeMs / firstStrikeMs));
  return kinds.slice(0, room).map((kind) => {
    return { kind, victims: [0], restMs: restMsMin, holdMs: firstHoldMs, degree: 0.5 };
  });
}

/** How long a check has to be for `planInitialFaults` to have all of `kinds`. */
export function timeForAllMs(kinds: readonly StrikeKind[]): number {
  return kinds.length * firstStrikeMs;
}

/** Without end; `victimsMax` of `central` nodes at once. */
export function* drawStrikes(
  prng: Prng,
  options: {
    readonly kinds: readonly StrikeKind[];
    readonly central: number;
    readonly victimsMax: number;
  },
): Generator<Strike, never> {
  const { kinds, central, victimsMax } = options;
  for (;;) {
    const kind = kinds[prng.below(kinds.length)] ?? 'kill';
    const count = 1 + prng.below(victimsMax);
    const left = Array.from({ length: central }, (_, i) => i);
    // The leader is what matters most: it is among the victims every other time.
    const first = prng.next() < 0.5 ? 0 : 1 + prng.below(Math.max(1, central - 1));
    const victims = left.splice(Math.min(first, central - 1), 1);
    while (victims.length < count) victims.push(...left.splice(prng.below(left.length), 1));
    const restMs = restMsMin + prng.below(restMsMax - restMsMin);
    const holdMs = holdMsMin + prng.below(holdMsMax - holdMsMin);
    yield { kind, victims: victims.sort((a, b) => a - b), restMs, holdMs, degree: prng.next() };
  }
}

/** `centralNames` are the central nodes, leader first; `allNames` are all nodes. */
export function specsOf(
  { kind, victims, degree }: Strike,
  names: readonly string[],
  all: readonly string[],
): readonly FaultSpec[] {
  const hit = victims.flatMap((place) => names[place] ?? []);
  const sides = sidesOf(hit, names, all);
  const links = sides.flatMap(([some, others]) => linksBetween(some, others));
  if (isNodeKind(kind)) return hit.map((node) => ({ kind, node }));
  switch (kind) {
    case 'partition':
      return [{ kind: 'cut', links }];
    case 'one-way':
      return [{ kind: 'cut', links: sides.flatMap((side) => oneWay(side, degree < 0.5)) }];
    case 'slow':
      return [{ kind, links, delayMs: 20 + Math.round(degree * 300), jitterMs: 20 }];
    case 'drop':
      return [{ kind, links, lossRatio: 0.1 + degree * 0.4 }];
    default:
      return [{ kind, links }];
  }
}

type Side = readonly [victims: readonly string[], others: readonly string[]];

function sidesOf(
  hit: readonly string[],
  names: readonly string[],
  all: readonly string[],
): readonly Side[] {
  if (hit.length < names.length) return [[hit, all.filter((name) => !hit.includes(name))]];
  return hit.map((name, i) => [[name], hit.slice(i + 1)]);
}

function oneWay([victims, others]: Side, isUnheard: boolean): readonly LinkName[] {
  const [from, to] = isUnheard ? [victims, others] : [others, victims];
  return linksBetween(from, to, { oneWay: true });
}
