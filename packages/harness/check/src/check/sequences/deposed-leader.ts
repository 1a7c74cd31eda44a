// Tests reads from a deposed leader. A leader that was replaced while it was paused still believes that it
// leads. It must confirm its leadership before it serves a linearizable read (Raft thesis, section 6.4).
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
  const key = uniqueKey('deposed');
  const { leader } = await cluster.waitFor.roles(sequenceWait);
  const oldLeader = client.via(leader, { timeoutMs: 1_500 });
  await oldLeader.put(key, 'old');

  await isolate(cluster, leader);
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
