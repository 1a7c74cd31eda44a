// Tests reads from a lagging follower. A follower must apply everything that the leader has committed before
// it serves a linearizable read (Raft thesis, section 6.4).
import { linksBetween } from '../../faults.js';
import { findStaleRead, inject, sequenceWait, uniqueKey } from './sequence.js';
import type { SequenceClient, SequenceCluster, SequenceResult } from './sequence.js';

/**
 * The fault that makes the follower lag, for each round. A one-way cut delays the leader's entries, but lets
 * the follower's requests through. `refuse` drops the entries, so the read races with the follower's
 * catch-up. A single such round may miss a bug, so there are two.
 */
const faultKinds = ['cut', 'refuse', 'refuse'] as const;

/** Disconnects a follower from the leader, writes, sends reads to the follower, and reconnects it. */
export async function readFromLaggingFollower(
  cluster: SequenceCluster,
  client: SequenceClient,
): Promise<SequenceResult> {
  const key = uniqueKey('lagging');
  let isCovered = false;
  for (const [round, kind] of faultKinds.entries()) {
    const { leader, followers } = await cluster.waitFor.roles(sequenceWait);
    const [name] = followers;
    const follower = client.via(name);
    const [oldValue, newValue] = [`old-${round}`, `new-${round}`];
    await client.via(leader).put(key, oldValue);
    const firstValue = await follower.get(key);

    const links = linksBetween([leader], [name], { oneWay: kind === 'cut' });
    const reconnect = await inject(cluster, { kind, links });
    await client.via(leader).put(key, newValue);
    const reads = follower.tryGet(key);
    const isBehind = (await follower.tryLocalGet(key)).includes(oldValue);
    await reconnect();
    const values = await reads;

    const reader = `the lagging follower ${name}`;
    const staleRead =
      findStaleRead(reader, [firstValue], oldValue) ?? findStaleRead(reader, values, newValue);
    if (staleRead !== undefined) return staleRead;
    isCovered ||= isBehind && values.length > 0;
  }
  return isCovered
    ? { kind: 'passed' }
    : { kind: 'not-covered', reason: 'no read that reached a lagging follower got a response' };
}
