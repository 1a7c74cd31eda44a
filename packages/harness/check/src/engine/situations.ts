// The rounds that create situations in which replicated systems are known to break. `paceMs` is the time that
// a target gets to act after each change, such as to hold an election.
import { toRole } from './schedule.js';
import type { Round, ScheduledFault } from './schedule.js';

type Crash = 'kill' | 'power-loss';

/** A replaced primary may still acknowledge writes or serve reads, and must later give up what only it has. */
export function isolatePrimary(kind: 'partition' | 'pause' | 'kill', paceMs: number): Round {
  return {
    name: kind === 'partition' ? 'isolated-primary' : 'replaced-primary',
    restMs: paceMs,
    holdMs: paceMs,
    faults: [{ kind, nodes: [toRole(0)], atMs: 0, until: 'replaced' }],
  };
}

/** No replica survives to repair a write that was acknowledged before it was durable. */
export function crashDuringWrites(
  kind: Crash | 'kill-unit',
  nodes: readonly string[],
  paceMs: number,
): Round {
  return {
    name: `${kind}-during-writes`,
    restMs: paceMs,
    holdMs: 0,
    faults: [{ kind, nodes, atMs: 0, when: 'writing' }],
  };
}

/**
 * The node with the oldest data gets the best chance to become the primary, and the former primary the worst.
 * `syncDelayMs` slows the other replicas' disks, so that a power loss finds them with writes that are not synced.
 */
export function returnStaleNodeFirst(
  kind: Crash,
  nodeCount: number,
  paceMs: number,
  syncDelayMs?: number,
): Round {
  const otherReplicas = Array.from({ length: nodeCount - 2 }, (_, i) => toRole(i + 2));
  const atMs = paceMs / 2;
  // The stale node returns as soon as the others are down.
  const healAtMs = atMs + 1;
  const faults: readonly ScheduledFault[] = [
    { kind, nodes: [toRole(1)], atMs: 0, until: 'behind', healAtMs },
    {
      kind: 'disk',
      nodes: syncDelayMs === undefined ? [] : otherReplicas,
      atMs: 0,
      delayMs: syncDelayMs,
    },
    { kind, nodes: otherReplicas, atMs, healAtMs: atMs + paceMs },
    { kind, nodes: [toRole(0)], atMs },
  ];
  return {
    name: 'stale-node-first',
    restMs: paceMs / 2,
    holdMs: atMs + 2 * paceMs,
    faults: faults.filter(({ nodes }) => nodes.length > 0),
  };
}

/** The node restarts from what it has just received, which may be a snapshot or a repaired log. */
export function crashAfterCatchUp(kind: Crash, paceMs: number): Round {
  const nodes = [toRole(1)];
  return {
    name: 'crash-after-catch-up',
    restMs: paceMs / 2,
    holdMs: paceMs,
    faults: [
      { kind, nodes, atMs: 0, until: 'behind', healAtMs: paceMs },
      { kind, nodes, atMs: paceMs, when: 'caught-up' },
    ],
  };
}

/** The primary restarts with writes that only it has, and must give them up although they are on its disk. */
export function crashIsolatedPrimary(paceMs: number): Round {
  const nodes = [toRole(0)];
  const atMs = paceMs / 3;
  return {
    name: 'isolated-primary-crash',
    restMs: paceMs / 2,
    holdMs: atMs,
    faults: [
      { kind: 'partition', nodes, atMs: 0, when: 'writing' },
      { kind: 'kill', nodes, atMs, until: 'replaced' },
    ],
  };
}
