// Tests reads from a deposed leader. A leader that was replaced while it was paused still believes that it
// leads. It must confirm its leadership before it serves a linearizable read (Raft thesis, section 6.4).
import { V3Client } from '../../store/v3-client.js';
import { ExpiringLeases } from './expiring-leases.js';
import { findAddress, requestTimeoutMs } from './member-client.js';
import {
  findRaftRole,
  findStaleRead,
  inject,
  planIsolation,
  sequenceWait,
  uniqueKey,
} from './sequence.js';
import type { SequenceClient, SequenceCluster, SequenceResult } from './sequence.js';

/** Pauses and isolates the leader, writes through its successor, queues reads at the old leader, and resumes it. */
export async function readFromDeposedLeader(
  cluster: SequenceCluster,
  client: SequenceClient,
): Promise<SequenceResult> {
  const { leader } = await cluster.waitFor.roles(sequenceWait);
  return depose(cluster, client, leader);
}

/** Also tests that the successor restarts the TTL of a lease that has run out during its election. */
export async function deposeLeaderWithLeases(
  cluster: SequenceCluster,
  client: SequenceClient,
): Promise<SequenceResult> {
  const { leader, followers } = await cluster.waitFor.roles(sequenceWait);
  const status = await cluster.status({ units: false });
  const connect = (name: string): V3Client =>
    new V3Client({ endpoints: [findAddress(status, name).url], timeoutMs: requestTimeoutMs });
  const [leaderClient, followerClients] = [connect(leader), followers.map(connect)];
  try {
    using leases = new ExpiringLeases(
      leaderClient.etcd3,
      followerClients.map(({ etcd3 }) => etcd3),
    );
    await leases.start();
    let verification: Promise<SequenceResult> | undefined;
    const result = await depose(cluster, client, leader, () => {
      verification = leases.verify();
      // If the sequence ends early, nothing awaits this promise.
      verification.catch(() => undefined);
    });
    if (result.kind === 'violation') return result;
    // The successor's handling of leases is tested even if the reads at the old leader are not.
    const leaseResult = (await verification) ?? result;
    return result.kind === 'passed' || leaseResult.kind === 'violation' ? leaseResult : result;
  } finally {
    for (const member of [leaderClient, ...followerClients]) member.close();
  }
}

async function depose(
  cluster: SequenceCluster,
  client: SequenceClient,
  leader: string,
  onPaused?: () => void,
): Promise<SequenceResult> {
  const key = uniqueKey('deposed');
  const oldLeader = client.via(leader, { timeoutMs: 1_500 });
  await oldLeader.put(key, 'old');

  // Pause the leader before the cut. Verifying a cut takes time, in which a running leader would count ticks
  // and stop trusting its quorum. The cut must precede the election, or the successor's messages would wait
  // in the old leader's sockets and depose it as soon as it resumes.
  const cut = await planIsolation(cluster, leader);
  const resume = await inject(cluster, { kind: 'pause', node: leader });
  onPaused?.();
  await inject(cluster, cut);
  const successor = await cluster.waitFor.leader({ not: leader, ...sequenceWait });
  await client.via(successor.name).put(key, 'new');

  const queuedReads = oldLeader.tryGet(key);
  await resume();
  // Also send a local read, which needs no quorum, to confirm that the old leader runs and still has the old
  // value. Ask for its role right after that, because it may step down before the other reads time out.
  const [queuedValues, laterValues, [localValues, status]] = await Promise.all([
    queuedReads,
    oldLeader.tryGet(key),
    oldLeader
      .tryLocalGet(key)
      .then(async (values) => [values, await cluster.status({ units: false })] as const),
  ]);
  const reader = `the deposed leader ${leader}`;
  const staleRead = findStaleRead(reader, [...queuedValues, ...laterValues], 'new');
  if (staleRead !== undefined) return staleRead;
  if (!localValues.includes('old'))
    return { kind: 'not-covered', reason: `${leader} did not respond after it was resumed` };
  // An isolated member cannot win an election, so a member that leads now has led since it was resumed.
  return findRaftRole(status, leader) === 'leader'
    ? { kind: 'passed' }
    : {
        kind: 'not-covered',
        reason: `${leader} no longer reported that it led after it was resumed`,
      };
}
