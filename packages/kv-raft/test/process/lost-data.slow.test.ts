// Tests a member that lost its data and restarts while the other members are down.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { planCluster, spawnEtcd2 } from '../support/etcd2.js';
import type { Etcd2 } from '../support/etcd2.js';
import { form, get } from '../support/exchange.js';
import { temporaryDirectory } from '../support/member.js';

const soon = { clock: systemClock, timeoutMs: 30_000 };

it('exits on every restart rather than elect a peer that lacks writes it had acknowledged', async () => {
  await using directory = await temporaryDirectory();
  const [leads, stale, empty] = await planCluster(directory.path, ['leads', 'stale', 'empty']);
  {
    await using first = spawnEtcd2(leads!.words);
    await using second = spawnEtcd2(stale!.words);
    await using third = spawnEtcd2(empty!.words);
    await poll(() => knowsThree(stale!.url), { ...soon, what: 'all three members to start' });
    await second[Symbol.asyncDispose]();
    // The stopped member may have been the leader, so writes can fail until a new one is elected.
    const write = async (): Promise<true | undefined> => {
      const { status } = await form(leads!.url, 'PUT', '/v2/keys/acknowledged', 'value=1');
      return status < 300 ? true : undefined;
    };
    await poll(write, { ...soon, what: 'an acknowledged write' });
    await Promise.all([first, third].map((one) => one[Symbol.asyncDispose]()));
  }
  rmSync(join(directory.path, 'empty'), { recursive: true });

  await using alone = spawnEtcd2(empty!.words);
  await alone.logged('starting member');
  await using second = spawnEtcd2(stale!.words);
  const endOf = ({ child }: Etcd2): Promise<unknown> =>
    poll(() => child.exitCode ?? second.log().find(({ msg }) => msg === 'leader elected'), {
      ...soon,
      what: 'the member to exit, or a leader to be elected',
    });

  expect(await endOf(alone)).toBe(1);
  expect(alone.log().at(-1)?.msg).toMatch(/has already been bootstrapped.* member remove/);
  await using again = spawnEtcd2(empty!.words);
  expect(await endOf(again)).toBe(1);
});

async function knowsThree(url: string): Promise<true | undefined> {
  const answer = await get(url, '/v2/members').catch(() => undefined);
  return answer?.body.match(/"clientURLs":\["/g)?.length === 3 ? true : undefined;
}
