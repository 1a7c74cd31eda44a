// Measures how long a new member takes to join a cluster with a large store.
import { rpcs } from '@corral/etcd3';
import { poll, systemClock } from '@corral/kit';
import { Caller } from './caller.js';
import { end } from './trio.js';
import type { Trio } from './trio.js';

const timeoutMs = 300_000;

/** Adds a member, and returns the milliseconds until it has all keys in `range`. Removes the member afterwards. */
export async function joined(
  trio: Trio,
  range: { readonly key: string; readonly rangeEnd: string },
): Promise<number> {
  using caller = new Caller((await trio.leader()).client);
  const asked = { ...range, countOnly: true, serializable: true };
  const { count } = await caller.call(rpcs.range, asked);
  const member = trio.spare();
  const begun = performance.now();
  const added = await caller.call(rpcs.memberAdd, { peerUrls: [member.peer] });
  try {
    const cluster = `${trio.cluster},${member.name}=${member.peer}`;
    trio.begin(member, ['--initial-cluster', cluster, '--initial-cluster-state', 'existing']);
    const attempt = async (): Promise<true | undefined> => {
      using own = new Caller(member.client);
      const found = await own.call(rpcs.range, asked).catch(() => undefined);
      return found?.count === count ? true : undefined;
    };
    const pace = { clock: systemClock, intervalMs: 20, intervalMaxMs: 20 };
    await poll(attempt, { ...pace, what: 'the new member to have all keys', timeoutMs });
    return performance.now() - begun;
  } finally {
    await caller.call(rpcs.memberRemove, { id: added.member?.id ?? 0n });
    await end(member);
  }
}
