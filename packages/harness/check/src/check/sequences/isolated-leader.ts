// Tests writes to an isolated leader. A leader without a quorum appends entries that it can never commit. It
// must not acknowledge them, must step down, and must replace them with the entries of later leaders.
import { hasErrorCode, systemClock } from '@corral/kit';
import { linksBetween } from '../../faults.js';
import {
  findRaftRole,
  findStaleRead,
  inject,
  isolate,
  sequenceWait,
  uniqueKey,
} from './sequence.js';
import type { SequenceClient, SequenceCluster, SequenceResult } from './sequence.js';

/**
 * The minimum time to wait for an isolated leader to step down. A leader does so within two election
 * timeouts, and the remaining time is a margin for a busy machine.
 */
const stepDownMsMin = 10_000;
const stepDownElections = 5;

/**
 * Isolates the leader, and sends it a write of `key`. The other members elect a second leader and commit a
 * write. The old leader then rejoins and the second leader is isolated, so that a third leader has to repair
 * the old leader's log. With `extraWrites`, that log is longer than the new leaders' even if other clients write.
 */
export async function writeToIsolatedLeader(
  cluster: SequenceCluster,
  client: SequenceClient,
  key = uniqueKey('uncommitted'),
  extraWrites = 0,
): Promise<SequenceResult> {
  const committedKey = uniqueKey('committed');
  const { leader } = await cluster.waitFor.roles(sequenceWait);
  const oldLeader = client.via(leader, { timeoutMs: 1_000 });
  await oldLeader.put(committedKey, 'old');

  const isolatedAt = systemClock.now();
  const rejoin = await isolate(cluster, leader);
  const write = oldLeader.tryPut(key, 'uncommitted');
  // Send a read after the write. If the old leader responds to the read, it has also received the write.
  const hasResponded = (await oldLeader.tryLocalGet(committedKey)).length > 0;
  const role = findRaftRole(await cluster.status({ units: false }), leader);
  const extras = Array.from({ length: extraWrites }, (_, i) =>
    oldLeader.tryPut(`${key}-${i}`, 'uncommitted'),
  );
  if ((await Promise.all([write, ...extras])).includes(true))
    return { kind: 'violation', reason: `${leader} acknowledged a write while it was isolated` };
  if (!hasResponded || role !== 'leader')
    return { kind: 'not-covered', reason: `${leader} stepped down before it received the write` };

  const { name: second } = await cluster.waitFor.leader({ not: leader, ...sequenceWait });
  // Scale the time limit by the duration of the election that just happened. The cluster's election timeout
  // is unknown here, but an election takes at least that long.
  const within = Math.max(stepDownMsMin, stepDownElections * (systemClock.now() - isolatedAt));
  await client.via(second).put(committedKey, 'new');
  if (await keepsLeading(cluster, leader, Math.round(within))) {
    const seconds = Math.round((systemClock.now() - isolatedAt) / 1_000);
    return {
      kind: 'violation',
      reason: `${leader} was still leader ${seconds} s after it lost its quorum`,
    };
  }

  // Reconnect the old leader and isolate the second leader. The order of these steps keeps a majority
  // connected at all times.
  await inject(cluster, { kind: 'cut', links: linksBetween([leader], [second]) });
  await rejoin();
  await isolate(cluster, second);
  await cluster.waitFor.leader({ not: second, ...sequenceWait });
  const value = await oldLeader.get(committedKey);
  return findStaleRead(`the former leader ${leader}`, [value], 'new') ?? { kind: 'passed' };
}

/**
 * Returns true if `node` is still the leader after `within` milliseconds, and false as soon as it steps down.
 * Rejects if the member does not report its role.
 */
async function keepsLeading(
  cluster: SequenceCluster,
  node: string,
  within: number,
): Promise<boolean> {
  let role: string | undefined;
  try {
    return await cluster.waitFor.until(
      `${node} to step down`,
      (status) => {
        role = findRaftRole(status, node);
        return role === undefined || role === 'leader' ? undefined : false;
      },
      { within },
    );
  } catch (error) {
    if (hasErrorCode(error, 'E_TIMEOUT') && role === 'leader') return true;
    throw error;
  }
}
