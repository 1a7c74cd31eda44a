// Helpers with which failover tests put a cluster into the state that they want to test.
import { toNodeName, toNodeNames } from '@corral/check';
import type { NodeRef } from '@corral/check';
import { ClusterError } from '@corral/kit';
import type { Cluster } from '../client/cluster.js';
import type { ClusterMonitor } from './cluster-monitor.js';

const attemptsMax = 4;

/**
 * Calls `setUp` until it returns something other than undefined or false. Use this for a set-up that may not
 * succeed on a slow host or after an unplanned election. Errors are not retried. Rejects after four attempts.
 */
export async function repeatSetUp<T>(
  situation: string,
  setUp: (attempt: number) => Promise<T | undefined | false>,
): Promise<T> {
  for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
    const result = await setUp(attempt);
    if (result !== undefined && result !== false) return result;
  }
  const message = `expected ${situation}, but that did not happen in ${attemptsMax} attempts`;
  throw new ClusterError('E_FAILED', message);
}

/** Returns the names of the voting members, lowest ID first. */
export async function listByMemberId(
  cluster: Cluster,
): Promise<readonly [string, string, string, ...string[]]> {
  const { leader, followers } = await cluster.waitFor.roles();
  const { nodes } = await cluster.status({ units: false });
  const ids = new Map(nodes.map(({ name, memberId }) => [name, BigInt(`0x${memberId ?? 0}`)]));
  const names: [string, string, string, ...string[]] = [leader, ...followers];
  return names.sort((a, b) => Number((ids.get(a) ?? 0n) - (ids.get(b) ?? 0n)));
}

/** Waits until none of these members is the leader or follows one. They then campaign. */
export async function waitUntilLeaderless(
  cluster: Cluster,
  nodes: readonly NodeRef[],
): Promise<void> {
  const members = toNodeNames(nodes);
  await cluster.waitFor.until(`${members.join(' and ')} to have no leader`, async () => {
    const samples = members.map((node) => cluster.metric(node, 'etcd_server_has_leader'));
    return (await Promise.all(samples)).includes(1) ? undefined : true;
  });
}

/** Restarts killed members of a leaderless cluster, and returns the first leader. */
export async function restartAndWaitForLeader(
  cluster: Cluster,
  nodes: readonly NodeRef[],
): Promise<string> {
  const members = toNodeNames(nodes);
  // Do not await `heal`. It waits until the members serve clients, which may never happen if the wrong member
  // is elected.
  const restart = cluster.heal({ node: members.join() });
  const election = cluster.waitFor.until(
    `a leader after the restart of ${members.join(' and ')}`,
    ({ leader }) => leader ?? undefined,
    {
      within: '40s',
    },
  );
  // A member exits if the new leader lacks its committed entries. That leader is then the cause to report.
  const findWrongLeader = async (error: unknown): Promise<string> => {
    const status = await cluster.status({ units: false }).catch(() => undefined);
    const leader = status?.nodes.find(({ raft }) => raft?.role === 'leader');
    if (leader === undefined || members.includes(leader.name)) throw error;
    return leader.name;
  };
  return Promise.race([election, restart.then(() => election, findWrongLeader)]);
}

/** Waits until a member has applied a write. Unlike a linearizable read, this adds nothing to the log. */
export async function waitForLocalValue(
  { cluster, client }: ClusterMonitor,
  node: NodeRef,
  key: string,
  value: string,
): Promise<void> {
  await cluster.waitFor.until(
    `${toNodeName(node)} to apply ${key}=${value}`,
    async () => {
      const values = await client.via(node).tryLocalGet(key);
      return values.length > 0 && values.every((local) => local === value) ? true : undefined;
    },
    { within: '30s' },
  );
}

/** Returns a peer URL for a member that never starts: another port of the first node. */
export async function findUnusedPeerUrl(cluster: Cluster): Promise<string> {
  return `http://${(await cluster.resolve('n1')).address}:2390`;
}

/**
 * Adds a learner and returns its ID. Retries, because members reject a membership change until they have been
 * connected for five seconds.
 */
export function addLearner(cluster: Cluster, peerUrl: string): Promise<bigint> {
  return cluster.waitFor.until(
    `a learner at ${peerUrl} to be added`,
    async ({ leader }) => {
      if (leader === null) return undefined;
      await using etcd = await cluster.etcd3({ node: leader });
      await etcd.call('memberAdd', { peerUrls: [peerUrl], isLearner: true }).catch(() => undefined);
      const { members } = await etcd.call('memberList', {});
      return members.find(({ peerUrls }) => peerUrls.includes(peerUrl))?.id;
    },
    { within: '30s' },
  );
}
