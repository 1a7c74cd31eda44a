// Kills the leader in the way that affects an application most: the member that the application is
// connected to first becomes the leader, and is then killed.
import { ClusterError, errorMessage, poll, systemClock } from '@corral/kit';
import { httpProbe } from '../../model/store-adapters/http-probe.js';
import type { ClusterStatus } from '../../model/status/status.js';

type KillableCluster = {
  status(options: { readonly units: boolean }): Promise<ClusterStatus>;
  kill(node: string): Promise<unknown>;
};

const timeoutMs = 15_000;

/**
 * Transfers leadership to the member at the client URL `url` if necessary, then kills its node.
 * Resolves with the node's name once it is dead. Throws ClusterError E_UNKNOWN_NODE or E_TIMEOUT.
 */
export async function killAsLeader(cluster: KillableCluster, url: string): Promise<string> {
  const transferLeadership = async (): Promise<string | undefined> => {
    const { nodes, leader } = await cluster.status({ units: false });
    const node = nodes.find(({ clientUrls }) => clientUrls.includes(url));
    if (node === undefined) throw new ClusterError('E_UNKNOWN_NODE', `no node has the URL ${url}`);
    if (node.name === leader) return node.name;
    const [leaderUrl] = nodes.find(({ name }) => name === leader)?.clientUrls ?? [];
    if (leaderUrl === undefined || node.memberId === null) return undefined;
    await httpProbe(`${leaderUrl}/v3/maintenance/transfer-leadership`, {
      method: 'POST',
      body: JSON.stringify({ targetID: String(BigInt(`0x${node.memberId}`)) }),
      timeoutMs,
    });
    return undefined;
  };
  const pollOptions = { clock: systemClock, timeoutMs, intervalMaxMs: 50 };
  const name = await poll(transferLeadership, {
    ...pollOptions,
    what: `${url} to become leader`,
  }).catch((error: unknown) => {
    if (error instanceof ClusterError) throw error;
    throw new ClusterError('E_TIMEOUT', errorMessage(error), { cause: error });
  });
  await cluster.kill(name);
  return name;
}
