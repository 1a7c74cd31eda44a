// Generates the random rounds of a project with several services. Any two services may talk to each other, because
// a project's declared dependencies are often incomplete.
import { seededPrng } from '@corral/kit';
import { needsDisk } from '../engine/layout.js';
import { hitsNodes } from '../engine/schedule.js';
import type { Round, ScheduledFault } from '../engine/schedule.js';
import { getDescriptor } from '../faults.js';
import { createDeck, drawBetween, shuffle } from './decks.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import { overlapRangeMs, restRangeMs, shortHoldRangeMs } from './generate-schedule.js';
import type { GeneratorOptions } from './generate-schedule.js';
import { listFamilies, listNodes, listTargetServices } from './project.js';
import type { ServiceLayout } from './project.js';

type Pair = { readonly nodes: readonly string[]; readonly peers: readonly string[] };

/** Long enough for the timeouts of most connections, heartbeats and locks. */
const longSilenceRangeMs = [10_000, 20_000] as const;

/**
 * Each cycle has a cut between two services, a fault on one node, faults on two services at once, a long silence,
 * and the next round of each of `groupRounds`. It omits those that `kinds` do not allow, so it can be empty.
 */
export function* generateCycles(
  layout: ServiceLayout,
  { seed, kinds }: GeneratorOptions,
  dataNodes: readonly string[],
  groupRounds: readonly Iterator<Round, never>[],
): Generator<readonly Round[], never> {
  const prng = seededPrng(seed).fork('mixed faults');
  const services = listFamilies(listTargetServices(layout)).map(listNodes);
  const pairs = listServicePairs(layout);
  const nodeKinds = kinds.filter((kind) => hitsNodes(kind) && kind !== 'corrupt');
  const linkKinds = kinds.filter((kind) => !hitsNodes(kind));
  const [drawNodeKind, drawLinkKind] = [createDeck(nodeKinds, prng), createDeck(linkKinds, prng)];
  const [drawService, drawPair] = [createDeck(services, prng), createDeck(pairs, prng)];
  const drawNode = createDeck(layout.targets, prng);
  const disks = layout.diskTargets.filter((node) => dataNodes.includes(node));
  const drawDisk = createDeck(disks.length > 0 ? disks : layout.diskTargets, prng);

  const createFault = (kind: ServiceFaultKind, place: Partial<Pair>): ScheduledFault => {
    const hasValues = kind !== 'kill-unit' && kind !== 'partition';
    const values = hasValues ? getDescriptor(kind).chooseValues?.(prng.next()) : {};
    return { kind, ...place, atMs: 0, ...values } as ScheduledFault;
  };
  const hit = (nodes: readonly string[]): ScheduledFault => {
    const kind = drawNodeKind();
    const hasDisks = nodes.every((node) => disks.includes(node));
    return createFault(kind, { nodes: needsDisk(kind) && !hasDisks ? [drawDisk()] : nodes });
  };
  const toRound = (
    faults: readonly ScheduledFault[],
    holdRangeMs: readonly [number, number] = shortHoldRangeMs,
  ): Round => ({
    restMs: drawBetween(restRangeMs, prng),
    holdMs: drawBetween(holdRangeMs, prng),
    faults: faults.map((fault, i) => ({
      ...fault,
      atMs: i === 0 ? 0 : drawBetween(overlapRangeMs, prng),
    })),
  });
  const overlap = (): readonly ScheduledFault[] => {
    const first = hit(drawService());
    const isSpared = (node: string): boolean => !first.nodes.includes(node);
    const [nodes] = shuffle(services, prng).filter((service) => service.every(isSpared));
    const second = nodes && hit(nodes);
    return second?.nodes.every(isSpared) === true ? [first, second] : [first];
  };
  const shapes = [
    linkKinds.length > 0 &&
      pairs.length > 0 &&
      (() => toRound([createFault(drawLinkKind(), drawPair())])),
    nodeKinds.length > 0 && (() => toRound([hit([drawNode()])])),
    nodeKinds.length > 0 && services.length > 1 && (() => toRound(overlap())),
    kinds.includes('pause') &&
      (() => toRound([createFault('pause', { nodes: drawService() })], longSilenceRangeMs)),
    ...groupRounds.map((rounds) => () => rounds.next().value),
  ].filter((shape) => shape !== false);
  for (;;) yield shuffle(shapes, prng).map((createRound) => createRound());
}

/** Lists each pair of services on different nodes once. The first service of a pair is a target. */
export function listServicePairs(layout: ServiceLayout): readonly Pair[] {
  const targets = listTargetServices(layout);
  const others = layout.services.filter((service) => !targets.includes(service));
  const near = listFamilies(targets).map(listNodes);
  const all = [...near, ...listFamilies(others).map(listNodes)];
  return near.flatMap((nodes, i) =>
    all
      .slice(i + 1)
      .flatMap((peers) => (peers.some((node) => nodes.includes(node)) ? [] : { nodes, peers })),
  );
}
