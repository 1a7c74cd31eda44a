// Measures how long a new member takes to join a cluster with a large store.
import { rpcs } from '@corral/etcd3';
import { poll, systemClock } from '@corral/kit';
import { Caller } from './caller.js';
import { end } from './trio.js';
import type { Trio } from './trio.js';

const timeoutMs = 300_000;

/** Adds a member, and returns the milliseconds until it has all keys in `range`. Removes the member afterwards. */
export async function joined(
  cluster: Trio,
  range: { readonly key: string; readonly rangeEnd: string },
): Promise<number> {
  using leaderClient = new Caller((await cluster.leader()).client);
  const countRequest = { ...range, countOnly: true, serializable: true };
  const { count } = await leaderClient.call(rpcs.range, countRequest);
  const member = cluster.spare();
  const startMs = performance.now();
  const added = await leaderClient.call(rpcs.memberAdd, { peerUrls: [member.peer] });
  try {
    const initialCluster = `${cluster.cluster},${member.name}=${member.peer}`;
    cluster.begin(member, [
      '--initial-cluster',
      initialCluster,
      '--initial-cluster-state',
      'existing',
    ]);
    const hasAllKeys = async (): Promise<true | undefined> => {
      using memberClient = new Caller(member.client);
      const response = await memberClient.call(rpcs.range, countRequest).catch(() => undefined);
      return response?.count === count ? true : undefined;
    };
    const pollOptions = { clock: systemClock, intervalMs: 20, intervalMaxMs: 20 };
    await poll(hasAllKeys, { ...pollOptions, what: 'the new member to have all keys', timeoutMs });
    return performance.now() - startMs;
  } finally {
    await leaderClient.call(rpcs.memberRemove, { id: added.member?.id ?? 0n });
    await end(member);
  }
}
