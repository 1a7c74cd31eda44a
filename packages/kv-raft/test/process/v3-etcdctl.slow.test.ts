// Runs etcdctl 3.4 against three members that serve the v3 API, one of which is killed.
import { execFile } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { sharedCluster } from '../support/etcd2.js';
import type { MemberConfig } from '../support/etcd2.js';
import { get } from '../support/api/exchange.js';
import { cleanEnvironment, hasEtcdctl, stopChild } from '../support/programs.js';
import { V3Client } from '../support/api/v3-client.js';

const run = promisify(execFile);

// The timeout outlasts a stall of a busy host, but the last test has to wait for it.
const cluster = sharedCluster('--enable-v3', '--election-timeout=4000');
const { members: allMembers, processes } = cluster;

/** Runs etcdctl with `members` as its endpoints, and returns its stdout. */
async function etcdctl(members: readonly MemberConfig[], ...args: string[]): Promise<string> {
  const endpoints = members.map(({ url }) => url).join(',');
  const env = cleanEnvironment({ ETCDCTL_API: '3' });
  const { stdout } = await run(
    'etcdctl',
    ['--endpoints', endpoints, '--dial-timeout=60s', '--command-timeout=60s', ...args],
    { env },
  );
  return stdout;
}

function waitForLeader(members: readonly MemberConfig[]): Promise<MemberConfig> {
  const findLeader = async (): Promise<MemberConfig | undefined> => {
    const states = await Promise.all(members.map(({ url }) => get(url, '/v2/stats/self')));
    return members[states.findIndex(({ body }) => body.includes('StateLeader'))];
  };
  return poll(findLeader, { what: 'a leader', timeoutMs: 30_000, clock: systemClock });
}

async function countStartedReads({ url }: MemberConfig): Promise<number> {
  const { body } = await get(url, '/metrics');
  return Number(/^grpc_server_started_total\{grpc_method="Range".* (\d+)$/m.exec(body)?.[1] ?? 0);
}

describe.runIf(hasEtcdctl)('etcdctl 3.4', () => {
  it('puts, reads and deletes through every member', async () => {
    for (const member of allMembers) {
      expect(await etcdctl([member], 'put', `k/${member.name}`, '1')).toBe('OK\n');
    }

    for (const member of allMembers) {
      const keys = await etcdctl([member], 'get', '--prefix', 'k/', '--print-value-only');
      expect(keys).toBe('1\n1\n1\n');
    }
    expect(await etcdctl(allMembers, 'del', '--prefix', 'k/')).toBe('3\n');
  });

  it('authenticates users on every member, and stores no plaintext password on disk', async () => {
    const password = 'a-word-that-nothing-else-has';
    const asRoot = ['--user', `root:${password}`];
    await etcdctl(allMembers, 'user', 'add', `root:${password}`);
    await etcdctl(allMembers, 'user', 'grant-role', 'root', 'root');
    await etcdctl(allMembers, 'auth', 'enable');
    const clients = allMembers.map(({ url }) => new V3Client(url));

    const userLists: unknown[] = [];
    for (const client of clients) {
      const { token } = await client.call('authenticate', { name: 'root', password });
      // Use the token on every member right away, including those that may not have heard of it yet.
      const lists = await Promise.all(
        clients.map((peerClient) => peerClient.call('userList', {}, { token })),
      );
      userLists.push(...lists.map(({ users }) => users));
    }
    for (const client of clients) client[Symbol.dispose]();
    await etcdctl(allMembers, ...asRoot, 'auth', 'disable');

    expect(userLists).toEqual(Array.from({ length: 9 }, () => ['root']));
    const paths = readdirSync(cluster.dir, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    const files = paths.map((path) => readFileSync(path));
    expect(files.some((bytes) => bytes.includes('root'))).toBe(true);
    expect(files.some((bytes) => bytes.includes(password))).toBe(false);
  });

  it("completes a read that arrives between the leader's death and the next election", async () => {
    await etcdctl(allMembers, 'put', 'kept', 'before');
    const leader = await waitForLeader(allMembers);
    const survivors = allMembers.filter((member) => member !== leader);
    const [reader, voter] = survivors as [MemberConfig, MemberConfig];
    const voterProcess = processes[allMembers.indexOf(voter)]!.child;
    const readsBefore = await countStartedReads(reader);

    // No election can end while the only other voter is paused.
    voterProcess.kill('SIGSTOP');
    await stopChild(processes[allMembers.indexOf(leader)]!.child, 'SIGKILL');
    const read = etcdctl([reader], 'get', 'kept', '--print-value-only').catch(String);
    await expect.poll(() => countStartedReads(reader)).toBeGreaterThan(readsBefore);
    voterProcess.kill('SIGCONT');

    expect(await read).toBe('before\n');
    expect(await etcdctl(survivors, 'put', 'kept', 'after')).toBe('OK\n');
    expect(await etcdctl(survivors, 'get', 'kept', '--print-value-only')).toBe('after\n');
  });
});
