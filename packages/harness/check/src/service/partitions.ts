// The shapes of the partitions in a service's schedule.
import type { ServiceLayout } from './project.js';

type Partition = {
  readonly kind: 'partition';
  readonly nodes: readonly string[];
  readonly peers: readonly string[];
  readonly oneWay?: boolean;
};

/**
 * `isolation` cuts targets from all other nodes, `split` only from the other targets, and `central` only
 * from the central nodes. `one-way` is a split in one direction. In a `bridge`, one target reaches both sides.
 */
const shapes = ['isolation', 'split', 'one-way', 'bridge', 'central'] as const;

type PartitionShape = (typeof shapes)[number];

/** Lists the shapes that the cluster has enough nodes for. */
export function listShapes(layout: ServiceLayout): readonly PartitionShape[] {
  return shapes.filter((shape) => {
    const partition = createPartition(shape, layout.targets, 1, layout);
    return partition.peers.length > 0 && identifyShape(partition, layout) === shape;
  });
}

/** Cuts off the first `count` of `orderedTargets`, or as many as the shape allows. */
export function createPartition(
  shape: PartitionShape,
  orderedTargets: readonly string[],
  count: number,
  { others, central }: ServiceLayout,
): Partition {
  const kind = 'partition';
  if (shape === 'central') return { kind, nodes: orderedTargets.slice(0, count), peers: central };
  const affected = shape === 'bridge' ? orderedTargets.slice(0, -1) : orderedTargets;
  const nodes = affected.slice(0, Math.max(1, Math.min(count, affected.length - 1)));
  const peers = [...affected.slice(nodes.length), ...(shape === 'isolation' ? others : [])];
  return { kind, nodes, peers: peers.toSorted(), ...(shape === 'one-way' && { oneWay: true }) };
}

function identifyShape(
  { nodes, peers, oneWay }: Partition,
  { targets, others }: ServiceLayout,
): PartitionShape {
  const isAffected = (node: string): boolean => nodes.includes(node) || peers.includes(node);
  if (oneWay === true) return 'one-way';
  if (targets.length > 1 && !peers.some((node) => targets.includes(node))) return 'central';
  if (!targets.every(isAffected)) return 'bridge';
  return others.every(isAffected) ? 'isolation' : 'split';
}
