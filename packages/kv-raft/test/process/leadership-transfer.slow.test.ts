// Sends SIGTERM to the leader of a three-member cluster. It must transfer leadership, and with
// --failover=quick no client request may fail.
import { describe, expect, it } from 'vitest';
import { EtcdClient } from '@corral/etcd-client';
import { poll, systemClock } from '@corral/kit';
import { createMemberConfigs, spawnEtcd2, stableLeaderArgs } from '../support/etcd2.js';
import { get } from '../support/api/exchange.js';
import { temporaryDirectory } from '../support/member.js';

describe('SIGTERM to the leader', () => {
  it('transfers leadership without failing or losing any client request', async () => {
    await using directory = await temporaryDirectory();
    const quickFailoverEnv = { ETCD_FAILOVER: 'quick' };
    const memberConfigs = await createMemberConfigs(
      directory.path,
      ['a', 'b', 'c'],
      stableLeaderArgs,
    );
    await using a = spawnEtcd2(memberConfigs[0]!.args, quickFailoverEnv);
    await using b = spawnEtcd2(memberConfigs[1]!.args, quickFailoverEnv);
    await using c = spawnEtcd2(memberConfigs[2]!.args, quickFailoverEnv);
    const processes = [a, b, c];
    await Promise.all(processes.map((member) => member.waitForLog('published')));
    const fetchLeaderName = async (url: string): Promise<string | undefined> => {
      const response = await get(url, '/v2/members/leader').catch(() => undefined);
      if (response?.status !== 200) return undefined;
      // The name is empty until this member has applied the leader's announcement.
      return (JSON.parse(response.body) as { name: string }).name || undefined;
    };
    const leaderName = await poll(() => fetchLeaderName(memberConfigs[0]!.url), {
      what: 'a leader',
      timeoutMs: 15_000,
      clock: systemClock,
    });
    const leaderIndex = memberConfigs.findIndex((member) => member.name === leaderName);
    const survivors = memberConfigs.filter((member) => member.name !== leaderName);
    const termBefore = Number((await get(survivors[0]!.url, '/v2/keys')).headers['x-raft-term']);
    const writtenKeys = new Set<string>();
    const failures: unknown[] = [];
    let shouldStop = false;
    const clients = memberConfigs.map(
      (preferred) =>
        new EtcdClient({
          // Outlasts a stall, but not an election timeout.
          timeoutMs: 9_000,
          endpoints: [
            preferred.url,
            ...memberConfigs.map((member) => member.url).filter((url) => url !== preferred.url),
          ],
        }),
    );
    const writers = clients.map(async (client, writer) => {
      for (let i = 0; !shouldStop; i += 1) {
        const key = `/w/${writer}-${i}`;
        await client.keys.set(key, 'x').then(
          () => writtenKeys.add(key),
          (error: unknown) => failures.push(error),
        );
      }
    });

    await poll(() => (writtenKeys.size > 30 ? true : undefined), {
      what: 'writes',
      timeoutMs: 15_000,
      clock: systemClock,
    });
    processes[leaderIndex]!.child.kill('SIGTERM');
    const exitSignal = await processes[leaderIndex]!.waitForExit();
    const countAtExit = writtenKeys.size;
    await poll(() => (writtenKeys.size > countAtExit + 30 ? true : undefined), {
      what: 'writes after the leader has exited',
      timeoutMs: 15_000,
      clock: systemClock,
    });
    shouldStop = true;
    await Promise.all(writers);

    const newLeader = await fetchLeaderName(survivors[0]!.url);
    const response = await get(survivors[0]!.url, '/v2/keys/w?quorum=true');
    const storedNodes = (JSON.parse(response.body) as { node: { nodes: { key: string }[] } }).node
      .nodes;
    const storedKeys = new Set(storedNodes.map((node) => node.key));
    expect(exitSignal).toBe('SIGTERM');
    expect(failures).toEqual([]);
    expect([...writtenKeys].filter((key) => !storedKeys.has(key))).toEqual([]);
    expect(survivors.map((member) => member.name)).toContain(newLeader);
    // The transfer caused exactly one election, and no member waited for an election timeout.
    expect(Number(response.headers['x-raft-term'])).toBe(termBefore + 1);
  });
});
