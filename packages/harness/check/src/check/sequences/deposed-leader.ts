// Tests reads from a deposed leader. A leader that was replaced while it was paused still believes that it
// leads. It must confirm its leadership before it serves a linearizable read (Raft thesis, section 6.4).
import { V3Client } from '../../store/v3-client.js';
import { ExpiringLeases } from './expiring-leases.js';
import { findAddress, requestTimeoutMs } from './member-client.js';
import {
  findRaftRole,
  findStaleRead,
  inject,
  isolate,
  sequenceWait,
  uniqueKey,
} from './sequence.js';
import type { SequenceClient, SequenceCluster, SequenceResult } from './sequence.js';

/** Isolates and pauses the leader, writes through its successor, queues reads at the old leader, and resumes it. */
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
    return result.kind === 'passed' ? ((await verification) ?? result) : result;
  } finally {
    for (const member of [leaderClient, ...followerClients]) member.close();
  }
}

async function depose(
  cluster: SequenceCluster,
  client: SequenceClient,
  leader: string,
  onIsolated?: () => void,
): Promise<SequenceResult> {
  const key = uniqueKey('deposed');
  const oldLeader = client.via(leader, { timeoutMs: 1_500 });
  await oldLeader.put(key, 'old');

  await isolate(cluster, leader);
  onIsolated?.();
  if (findRaftRole(await cluster.status({ units: false }), leader) !== 'leader')
    return { kind: 'not-covered', reason: `${leader} stepped down before it could be paused` };
  const resume = await inject(cluster, { kind: 'pause', node: leader });
  const successor = await cluster.waitFor.leader({ not: leader, ...sequenceWait });
  await client.via(successor.name).put(key, 'new');

  const queuedReads = oldLeader.tryGet(key);
  await resume();
  // Also send a local read, which needs no quorum, to confirm that the old leader runs and still has the old
  // value.
  const [queuedValues, laterValues, localValues] = await Promise.all([
    queuedReads,
    oldLeader.tryGet(key),
    oldLeader.tryLocalGet(key),
  ]);
  const reader = `the deposed leader ${leader}`;
  const staleRead = findStaleRead(reader, [...queuedValues, ...laterValues], 'new');
  if (staleRead !== undefined) return staleRead;
  return localValues.includes('old')
    ? { kind: 'passed' }
    : { kind: 'not-covered', reason: `${leader} did not respond after it was resumed` };
}
