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
type PartitionShape = 'isolation' | 'split' | 'one-way' | 'bridge' | 'central';

/** Lists the shapes that the cluster has enough nodes for. With too few, a shape cuts nothing, or equals an isolation. */
export function listShapes({ targets, others, central }: ServiceLayout): readonly PartitionShape[] {
  const hasReplicas = targets.length > 1;
  const shapes = [
    (hasReplicas || others.length > 0) && 'isolation',
    hasReplicas && others.length > 0 && 'split',
    hasReplicas && 'one-way',
    targets.length > 2 && 'bridge',
    hasReplicas && central.length > 0 && 'central',
  ] as const;
  return shapes.filter((shape) => shape !== false);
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
