// Measures how long a new member takes to join a cluster with a large store.
import { rpcs } from '@corral/v3-protocol';
import { poll, systemClock } from '@corral/kit';
import { GrpcClient } from '../clients/grpc-client.js';
import { stopMember } from '../harness/bench-cluster.js';
import type { BenchCluster } from '../harness/bench-cluster.js';

const timeoutMs = 300_000;

/** Adds a member, and returns the milliseconds until it has all keys in `range`. Removes the member afterwards. */
export async function measureJoin(
  cluster: BenchCluster,
  range: { readonly key: string; readonly rangeEnd: string },
): Promise<number> {
  using leaderClient = new GrpcClient((await cluster.waitForLeader()).clientUrl);
  const countRequest = { ...range, countOnly: true, serializable: true };
  const { count } = await leaderClient.call(rpcs.range, countRequest);
  const member = cluster.planExtraMember();
  const startMs = performance.now();
  const added = await leaderClient.call(rpcs.memberAdd, { peerUrls: [member.peerUrl] });
  try {
    const initialCluster = `${cluster.initialCluster},${member.name}=${member.peerUrl}`;
    cluster.startMember(member, [
      '--initial-cluster',
      initialCluster,
      '--initial-cluster-state',
      'existing',
    ]);
    const hasAllKeys = async (): Promise<true | undefined> => {
      using memberClient = new GrpcClient(member.clientUrl);
      const response = await memberClient.call(rpcs.range, countRequest).catch(() => undefined);
      return response?.count === count ? true : undefined;
    };
    const pollOptions = { clock: systemClock, intervalMs: 20, intervalMaxMs: 20 };
    await poll(hasAllKeys, { ...pollOptions, what: 'the new member to have all keys', timeoutMs });
    return performance.now() - startMs;
  } finally {
    await leaderClient.call(rpcs.memberRemove, { id: added.member?.id ?? 0n });
    await stopMember(member);
  }
}
