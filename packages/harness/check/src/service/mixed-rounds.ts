// Generates the random rounds of a project. Any two groups may talk to each other, because a project's declared
// dependencies are often incomplete.
import { seededPrng } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { needsDisk } from '../engine/layout.js';
import { hitsNodes } from '../engine/schedule.js';
import type { Round, ScheduledFault } from '../engine/schedule.js';
import { createDeck, shuffle } from './decks.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import { createRandomFault, generateRounds, toRandomRound } from './group-rounds.js';
import type { GeneratorOptions } from './group-rounds.js';
import { listGroupPlans } from './planned-rounds.js';
import type { GroupPlan } from './planned-rounds.js';
import { withPowerSets } from './project-facts.js';
import type { ProjectFacts } from './project-facts.js';
import { listGroups, listNodes, listTargetServices } from './project.js';
import type { ServiceLayout } from './project.js';

type Pair = { readonly nodes: readonly string[]; readonly peers: readonly string[] };
type Seeds = Pick<GeneratorOptions, 'seed' | 'corruptFiles'>;

/** Long enough for the timeouts of most connections, heartbeats and locks. */
const longSilenceRangeMs = [10_000, 20_000] as const;
/** The rounds of the groups fill a cycle to this length. */
const cycleLengthMin = 4;

/**
 * Each cycle has the rounds between groups, and the next round of each aimed group. The first cycle starts with a
 * round for each of `requiredKinds`. A cycle is empty if the kinds allow no round.
 */
export function* generateCycles(
  facts: ProjectFacts,
  { seed, corruptFiles }: Seeds,
  requiredKinds: readonly ServiceFaultKind[],
): Generator<readonly Round[], never> {
  const prng = seededPrng(seed).fork('mixed faults');
  const groups = listGroupPlans(facts);
  const createSources = (kinds: readonly ServiceFaultKind[]) =>
    groups.flatMap((group) => createGroupSource(group, { seed, corruptFiles, kinds }));
  const sources = createSources(facts.kinds);
  const mixed =
    listGroups(facts.layout.services).length > 1 ? createShapes(facts, prng) : undefined;
  let required = requiredKinds.flatMap(
    (kind) => mixed?.createRound(kind) ?? createSources([kind]).map((next) => next()),
  );
  for (; ; required = []) {
    const shapes = [...(mixed?.listShapes(required.length === 0) ?? []), ...sources];
    while (sources.length > 0 && required.length + shapes.length < cycleLengthMin)
      shapes.push(...sources);
    const rounds = [...required, ...shuffle(shapes, prng).map((createRound) => createRound())];
    yield rounds.map((round) => withPowerSets(round, facts));
  }
}

/** A group that is not aimed at needs rounds of its own only for `corrupt`, which must stay within a minority. */
function createGroupSource(
  group: GroupPlan,
  options: Omit<GeneratorOptions, 'primary'>,
): readonly (() => Round)[] {
  const { layout, primary, isAimed, aim } = group;
  const kinds = group.kinds.filter(
    (kind) => options.kinds.includes(kind) && (isAimed || kind === 'corrupt'),
  );
  // An isolation that may give up before it has met the primary is not worth repeating.
  const isolates = primary === 'known' || aim.group === undefined;
  const rounds = generateRounds(layout, {
    ...options,
    kinds,
    primary: isolates ? primary : 'none',
  });
  return kinds.length === 0 ? [] : [() => ({ ...rounds.next().value, ...aim })];
}

/** The rounds are a fault on a link between two groups, one on a node, faults on two groups at once, and a long silence. */
function createShapes({ layout, kinds, dataNodes }: ProjectFacts, prng: Prng) {
  const groups = listGroups(listTargetServices(layout)).map(listNodes);
  const pairs = listPairs(layout);
  const nodeKinds: readonly ServiceFaultKind[] = kinds.filter(
    (kind) => hitsNodes(kind) && kind !== 'corrupt' && kind !== 'ip-change',
  );
  const linkKinds: readonly ServiceFaultKind[] =
    pairs.length === 0 ? [] : kinds.filter((kind) => !hitsNodes(kind));
  const [drawNodeKind, drawLinkKind] = [createDeck(nodeKinds, prng), createDeck(linkKinds, prng)];
  const [drawGroup, drawPair] = [createDeck(groups, prng), createDeck(pairs, prng)];
  const drawNode = createDeck(layout.targets, prng);
  const disks = layout.diskTargets.filter((node) => dataNodes.includes(node));
  const drawDisk = createDeck(disks.length > 0 ? disks : layout.diskTargets, prng);

  const hit = (nodes: readonly string[], kind = drawNodeKind()): ScheduledFault => {
    const hasDisks = nodes.every((node) => disks.includes(node));
    const place = { nodes: needsDisk(kind) && !hasDisks ? [drawDisk()] : nodes };
    return createRandomFault(kind, place, prng);
  };
  const hitNode = (kind = drawNodeKind()): Round => toRandomRound([hit([drawNode()], kind)], prng);
  const hitLink = (kind = drawLinkKind()): Round =>
    toRandomRound([createRandomFault(kind, drawPair(), prng)], prng);
  const overlap = (): Round => {
    const first = hit(drawGroup());
    const isSpared = (node: string): boolean => !first.nodes.includes(node);
    const [nodes] = shuffle(groups, prng).filter((group) => group.every(isSpared));
    const second = nodes && hit(nodes);
    return toRandomRound(second?.nodes.every(isSpared) === true ? [first, second] : [first], prng);
  };
  const silence = (): Round => toRandomRound([hit(drawGroup(), 'pause')], prng, longSilenceRangeMs);
  return {
    /** Returns undefined for a kind that only the rounds of a group can inject. */
    createRound(kind: ServiceFaultKind): Round | undefined {
      if (nodeKinds.includes(kind)) return hitNode(kind);
      return linkKinds.includes(kind) ? hitLink(kind) : undefined;
    },
    listShapes: (hitsNode: boolean): readonly (() => Round)[] =>
      [
        linkKinds.length > 0 && hitLink,
        nodeKinds.length > 0 && hitsNode && hitNode,
        nodeKinds.length > 0 && groups.length > 1 && overlap,
        kinds.includes('pause') && silence,
      ].filter((shape) => shape !== false),
  };
}

/** Lists each pair of groups on different nodes once. The first group of a pair is a target. */
function listPairs(layout: ServiceLayout): readonly Pair[] {
  const targets = listTargetServices(layout);
  const others = layout.services.filter((service) => !targets.includes(service));
  const near = listGroups(targets).map(listNodes);
  const all = [...near, ...listGroups(others).map(listNodes)];
  return near.flatMap((nodes, i) =>
    all
      .slice(i + 1)
      .flatMap((peers) => (peers.some((node) => nodes.includes(node)) ? [] : { nodes, peers })),
  );
}
