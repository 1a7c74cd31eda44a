// Leadership transfer (Raft thesis 3.10). A leader that is about to stop passes leadership on, so
// that the cluster need not wait for an election timeout. Nothing is appended until the target has
// the entire log.
import type { Clock } from '@corral/kit';
import type { NodeId, RaftNode } from '@corral/raft';
import type { Transport } from '../../peer/transport.js';

/**
 * If this member is the leader, picks a connected voter and transfers leadership to it. Resolves
 * when another member is the leader, or on timeout.
 */
export async function transferLeadership(options: {
  readonly core: RaftNode;
  readonly transport: Pick<Transport, 'connected'>;
  readonly clock: Clock;
  readonly schedule: () => void;
  readonly timeoutMs: number;
  readonly pollIntervalMs?: number;
  /**
   * When each peer connected. If set, the target is the longest-connected peer, as in etcd.
   * Otherwise it is the peer with the most complete log.
   */
  readonly connectedSince?: ReadonlyMap<NodeId, number> | undefined;
}): Promise<void> {
  const { core, transport, connectedSince } = options;
  const rank = (id: NodeId, match: number): number => connectedSince?.get(id) ?? -match;
  const target = [...core.status().progress]
    .filter(([id]) => core.voters.has(id) && transport.connected(id))
    .sort(
      ([a, progressA], [b, progressB]) => rank(a, progressA.match) - rank(b, progressB.match),
    )[0];
  if (core.role === 'leader' && target !== undefined)
    await transferLeadershipTo(target[0], options);
}

/**
 * Transfers leadership to `member`. Resolves to true once another member is the leader, and to
 * false if this member is not the leader or the transfer times out.
 */
export async function transferLeadershipTo(
  member: NodeId,
  options: {
    readonly core: RaftNode;
    readonly clock: Clock;
    readonly schedule: () => void;
    readonly timeoutMs: number;
    readonly pollIntervalMs?: number;
  },
): Promise<boolean> {
  const { core, clock, schedule, timeoutMs, pollIntervalMs = 5 } = options;
  const deadline = clock.now() + timeoutMs;
  if (!core.transferLeadership(member).ok) return false;
  schedule();
  while (core.role === 'leader' || core.leader === undefined) {
    if (clock.now() >= deadline) return false;
    await clock.sleep(pollIntervalMs);
  }
  return true;
}
