// The situations and the random rounds of one group of replicas. A run has time for only a few rounds, so every choice is
// drawn without replacement: no kind, size, shape or node repeats before the others have had their turn.
import { seededPrng } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { escapeRoles, listUnitsOn, needsDisk } from '../engine/layout.js';
import { hitsNodes } from '../engine/schedule.js';
import type { Round, ScheduledFault } from '../engine/schedule.js';
import {
  crashAfterCatchUp,
  crashDuringWrites,
  isolatePrimary,
  returnStaleNodeFirst,
} from '../engine/situations.js';
import { getDescriptor } from '../faults.js';
import { createDeck, drawBetween, shuffle } from './decks.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import type { ServiceLayout } from './project.js';
import { createPartition, listShapes } from './partitions.js';

export type GeneratorOptions = {
  readonly seed: number;
  /** At least one kind. Each must be available in the layout. */
  readonly kinds: readonly ServiceFaultKind[];
  /** The pattern of the files that `corrupt` may damage. */
  readonly corruptFiles?: string | undefined;
  /** Default: `unknown`. */
  readonly primary?: PrimaryKnowledge;
};

/** With `none`, no round isolates the primary. */
export type PrimaryKnowledge = 'known' | 'unknown' | 'none';

const paceMs = 2_000;
/** Services that elect their leader fail over within this range, so a fault may end just before or after that. */
const shortHoldRangeMs = [3_000, 10_000] as const;
const restRangeMs = [2_000, 4_000] as const;
const overlapRangeMs = [500, 2_500] as const;

/**
 * Returns the situations that `kinds` can create. A role may fall on any node, so `canLosePowerAlone` says whether each
 * has a disk that it shares with no other.
 */
export function listSituations(
  layout: ServiceLayout,
  kinds: readonly ServiceFaultKind[],
  primary: PrimaryKnowledge,
  canLosePowerAlone: boolean,
): readonly Round[] {
  const { targets } = layout;
  const crashes = listCrashesOfAll(layout, kinds);
  const nodeCrash = kinds.includes('power-loss') && canLosePowerAlone ? 'power-loss' : 'kill';
  const restarts =
    targets.length > 1 && kinds.includes(nodeCrash)
      ? [
          returnStaleNodeFirst(nodeCrash, targets.length, paceMs),
          crashAfterCatchUp(nodeCrash, paceMs),
        ]
      : [];
  const isolations = primary === 'none' ? [] : listIsolations(layout, kinds);
  const others = [...crashes, ...restarts.map((round) => escapeRoles(round, layout))];
  // Without a known primary, an isolation may hit a replica and take its full time, so it comes last.
  return primary === 'known' ? [...isolations, ...others] : [...others, ...isolations];
}

/**
 * Returns the round that crashes all targets at once, if `kinds` allow one. The nodes stay down for a while, because
 * a write that is acknowledged then reveals a client that bypasses them.
 */
export function listCrashesOfAll(
  layout: ServiceLayout,
  kinds: readonly ServiceFaultKind[],
): readonly Round[] {
  const kind = (['power-loss', 'kill', 'kill-unit'] as const).find((other) =>
    kinds.includes(other),
  );
  if (kind === undefined) return [];
  const candidates = listCandidates(kind, layout);
  const round = crashDuringWrites(kind, candidates, paceMs);
  if (kind === 'kill-unit') return [round];
  const nodes = layout.targets.filter((node) => !candidates.includes(node));
  const kills =
    nodes.length > 0 && kinds.includes('kill') ? [{ kind: 'kill', nodes, atMs: 0 } as const] : [];
  return [{ ...round, holdMs: paceMs, faults: [...round.faults, ...kills] }];
}

function listIsolations(
  layout: ServiceLayout,
  kinds: readonly ServiceFaultKind[],
): readonly Round[] {
  const kind = (['partition', 'pause', 'kill'] as const).find((other) => kinds.includes(other));
  return kind === undefined || layout.targets.length === 1
    ? []
    : [escapeRoles(isolatePrimary(kind, paceMs), layout)];
}

/** Each cycle has one short round for each kind, and then isolates the primary. */
export function* generateRounds(
  layout: ServiceLayout,
  options: GeneratorOptions,
): Generator<Round, never> {
  const { seed, kinds } = options;
  const prng = seededPrng(seed).fork('service faults');
  const createFault = createFaultSource(layout, options, prng);
  const toRound = (faults: readonly ScheduledFault[]): Round => toRandomRound(faults, prng);
  const drawOverlap = createDeck([true, false], prng);
  const createShortRound = (kind: ServiceFaultKind): Round => {
    const fault = createFault(kind);
    if (!drawOverlap()) return toRound([fault]);
    // The partition comes first, so that some nodes lag behind when the other fault hits.
    if (kinds.includes('partition')) return toRound([createFault('partition'), fault]);
    const spared = layout.targets.filter((node) => !fault.nodes.includes(node));
    if (!kinds.includes('pause') || spared.length === 0) return toRound([fault]);
    return toRound([{ kind: 'pause', nodes: shuffle(spared, prng).slice(0, 1), atMs: 0 }, fault]);
  };
  for (;;) {
    for (const kind of shuffle(kinds, prng)) yield createShortRound(kind);
    if (options.primary !== 'none') yield* listIsolations(layout, kinds);
  }
}

/** Draws the times of a round in which `faults` overlap. */
export function toRandomRound(
  faults: readonly ScheduledFault[],
  prng: Prng,
  holdRangeMs: readonly [number, number] = shortHoldRangeMs,
): Round {
  return {
    restMs: drawBetween(restRangeMs, prng),
    holdMs: drawBetween(holdRangeMs, prng),
    faults: faults.map((fault, i) => ({
      ...fault,
      nodes: fault.nodes.toSorted(),
      atMs: i === 0 ? 0 : drawBetween(overlapRangeMs, prng),
    })),
  };
}

/** Draws the parameters of a fault, such as the delay of `slow`. */
export function createRandomFault(
  kind: ServiceFaultKind,
  place: Pick<ScheduledFault, 'nodes' | 'peers'>,
  prng: Prng,
): ScheduledFault {
  const hasValues = kind !== 'kill-unit' && kind !== 'partition';
  const values = hasValues ? getDescriptor(kind).chooseValues?.(prng.next()) : {};
  return { kind, ...place, atMs: 0, ...values } as ScheduledFault;
}

/** Returns the sizes of a minority, of a majority and of all nodes. One of two nodes counts as a minority. */
function listGroupSizes(nodeCount: number): readonly [number, number, number] {
  return [Math.max(1, Math.ceil(nodeCount / 2) - 1), Math.floor(nodeCount / 2) + 1, nodeCount];
}

function createFaultSource(
  layout: ServiceLayout,
  { seed, corruptFiles: files }: GeneratorOptions,
  prng: Prng,
): (kind: ServiceFaultKind) => ScheduledFault {
  const sizes = listGroupSizes(layout.targets.length);
  const drawSize = createDeck([...new Set(sizes)], prng);
  const drawShape = createDeck(listShapes(layout), prng);
  const drawMode = createDeck(['flip', 'truncate'] as const, prng);
  // Corrupt the same minority of nodes for the whole run, because the damage may never be repaired.
  // If the nodes run different units, a minority of all nodes could be a majority of those that hold the data.
  const units = Object.entries(layout.nodesByUnit);
  const isUniform = new Set(units.map(([, hosts]) => hosts.join())).size === 1;
  const disks = shuffle(layout.diskTargets, seededPrng(seed).fork('minority'));
  const corruptible = disks.slice(0, isUniform ? sizes[0] : 1);
  const drawUnit = createDeck(units, prng);
  const sharesNodes = layout.targets.some((node) => listUnitsOn(layout, node).length > 1);
  return (kind) => {
    if (kind === 'corrupt')
      return {
        kind,
        nodes: corruptible,
        atMs: 0,
        files,
        mode: drawMode(),
        seed: prng.below(1_000_000),
      };
    const order = shuffle(listCandidates(kind, layout), prng);
    // Kill one unit and spare the others on its nodes, because `kill` already ends them all at once.
    if (kind === 'kill-unit' && sharesNodes) {
      const [unit, hosts] = drawUnit();
      const nodes = order.filter((node) => hosts.includes(node)).slice(0, drawSize());
      return { kind, nodes, unit, atMs: 0 };
    }
    if (kind !== 'partition') {
      const nodes = order.slice(0, hitsNodes(kind) ? drawSize() : sizes[0]);
      return createRandomFault(kind, { nodes }, prng);
    }
    return {
      ...createPartition(drawShape(), order, 1 + prng.below(order.length), layout),
      atMs: 0,
    };
  };
}

function listCandidates(kind: ServiceFaultKind, layout: ServiceLayout): readonly string[] {
  return needsDisk(kind) ? layout.diskTargets : layout.targets;
}
