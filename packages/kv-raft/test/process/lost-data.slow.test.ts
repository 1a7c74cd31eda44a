// Tests a member that lost its data and restarts while the other members are down.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { createMemberConfigs, spawnEtcd2 } from '../support/etcd2.js';
import type { Etcd2 } from '../support/etcd2.js';
import { sendForm, get } from '../support/api/exchange.js';
import { temporaryDirectory } from '../support/member.js';

const pollOptions = { clock: systemClock, timeoutMs: 30_000 };

it('a member that lost its data exits instead of helping to elect a stale peer', async () => {
  await using directory = await temporaryDirectory();
  const [upToDate, stale, wiped] = await createMemberConfigs(directory.path, [
    'leads',
    'stale',
    'empty',
  ]);
  {
    await using first = spawnEtcd2(upToDate!.args);
    await using second = spawnEtcd2(stale!.args);
    await using third = spawnEtcd2(wiped!.args);
    await poll(() => seesThreeMembers(stale!.url), {
      ...pollOptions,
      what: 'all three members to start',
    });
    await second[Symbol.asyncDispose]();
    // The stopped member may have been the leader, so writes can fail until a new one is elected.
    const write = async (): Promise<true | undefined> => {
      const { status } = await sendForm(upToDate!.url, 'PUT', '/v2/keys/acknowledged', 'value=1');
      return status < 300 ? true : undefined;
    };
    await poll(write, { ...pollOptions, what: 'an acknowledged write' });
    await Promise.all([first, third].map((member) => member[Symbol.asyncDispose]()));
  }
  rmSync(join(directory.path, 'empty'), { recursive: true });

  await using wipedMember = spawnEtcd2(wiped!.args);
  await wipedMember.waitForLog('starting member');
  await using second = spawnEtcd2(stale!.args);
  const waitForExitOrLeader = ({ child }: Etcd2): Promise<unknown> =>
    poll(() => child.exitCode ?? second.log().find(({ msg }) => msg === 'leader elected'), {
      ...pollOptions,
      what: 'the member to exit, or a leader to be elected',
    });

  expect(await waitForExitOrLeader(wipedMember)).toBe(1);
  await wipedMember.waitForExit();
  expect(wipedMember.log().at(-1)?.msg).toMatch(/has already been bootstrapped.* member remove/);
  await using restarted = spawnEtcd2(wiped!.args);
  expect(await waitForExitOrLeader(restarted)).toBe(1);
});

async function seesThreeMembers(url: string): Promise<true | undefined> {
  const response = await get(url, '/v2/members').catch(() => undefined);
  return response?.body.match(/"clientURLs":\["/g)?.length === 3 ? true : undefined;
}
