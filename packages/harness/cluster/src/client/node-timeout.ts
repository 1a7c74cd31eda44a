// Stops waiting for a node earlier than the daemon does, so that a test of broken code fails quickly.
import { ClusterError, systemClock } from '@corral/kit';
import type { ClusterStatus, NodeStatus } from '../model/status/status.js';

type ClusterWithTimeout = {
  readonly nodeTimeoutMs: number | undefined;
  status(options: { readonly units: false }): Promise<ClusterStatus>;
};

/**
 * Waits for `call`, but throws ClusterError E_TIMEOUT after `cluster.nodeTimeoutMs`, if that is set. The
 * daemon continues the call after the timeout, so the node may still start later.
 */
export async function withNodeTimeout<T>(
  cluster: ClusterWithTimeout,
  action: string,
  call: Promise<T>,
): Promise<T> {
  const { nodeTimeoutMs } = cluster;
  if (nodeTimeoutMs === undefined) return call;
  const finished = new AbortController();
  const timeout = systemClock.sleep(nodeTimeoutMs, { signal: finished.signal }).then(async () => {
    const { nodes } = await cluster.status({ units: false });
    const states = nodes.map(describeNode).join(', ');
    throw new ClusterError(
      'E_TIMEOUT',
      `cannot ${action}: a node did not serve clients within ${nodeTimeoutMs / 1_000} s (${states})`,
    );
  });
  return Promise.race([call, timeout]).finally(() => finished.abort());
}

function describeNode({ name, state, raft }: NodeStatus): string {
  if (raft === null) return `${name} is ${state}`;
  return `${name} is a ${raft.role} in term ${raft.term} with commit index ${raft.commit}`;
}
