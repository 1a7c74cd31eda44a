// Tests what a member guarantees when it reports ready. As in real etcd, it has a leader and has
// applied everything that the cluster had committed, including the entry that publishes its name.
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { disposeAll, createMemberConfigs, spawnEtcd2 } from '../support/etcd2.js';
import type { MemberConfig, Etcd2 } from '../support/etcd2.js';
import { get } from '../support/api/exchange.js';
import { temporaryDirectory } from '../support/member.js';
import { V3Client } from '../support/api/v3-client.js';

const program = join(import.meta.dirname, '../../bin/etcd.js');
const readyMessage = 'ready to serve client requests';
const noLeaderMessage = 'serving clients without a leader';
const pollOptions = { timeoutMs: 30_000, clock: systemClock };

function startEtcd({ args }: Pick<MemberConfig, 'args'>, ...extraArgs: readonly string[]): Etcd2 {
  const flags = args.map((arg) => arg.replace(/^-(?=[a-z])/, '--'));
  return spawnEtcd2([...flags, ...extraArgs], {}, program);
}

/**
 * Waits until the member reports ready. Returns whether it has a leader, whether it knows its own
 * name, and its local values of key "k".
 */
async function readStateWhenReady(
  { name, url }: MemberConfig,
  server: Etcd2,
): Promise<readonly unknown[]> {
  await server.waitForLog(readyMessage);
  using client = new V3Client(url);
  const [status, memberList, { kvs }] = await Promise.all([
    client.call('status', {}),
    client.call('memberList', { linearizable: false }),
    client.call('range', { key: 'k', serializable: true }),
  ]);
  const self = memberList.members.find((member) => member.clientUrls.includes(url));
  return [status.leader !== 0n, self?.name === name, kvs.map(({ value }) => value)];
}

async function put(url: string): Promise<void> {
  using client = new V3Client(url);
  await client.call('put', { key: 'k', value: 'v' });
}

describe('etcd readiness', () => {
  it('has a leader and up-to-date data when ready, after a start, restart or join', async () => {
    await using directory = await temporaryDirectory();
    const memberConfigs = await createMemberConfigs(directory.path, ['a', 'b', 'c', 'd']);
    const initialMembers = memberConfigs.slice(0, 3);
    const clusterEntries = initialMembers.map(({ name, peerUrl }) => `${name}=${peerUrl}`);
    const clusterArgs = [
      '--initial-cluster',
      clusterEntries.join(','),
      '--strict-reconfig-check=false',
    ];
    const startInitialMembers = (): readonly Etcd2[] =>
      initialMembers.map((member) => startEtcd(member, ...clusterArgs));
    const readInitialMemberStates = (servers: readonly Etcd2[]) =>
      Promise.all(initialMembers.map((member, i) => readStateWhenReady(member, servers[i]!)));

    const servers = startInitialMembers();
    expect(await readInitialMemberStates(servers)).toEqual(
      initialMembers.map(() => [true, true, []]),
    );
    await put(initialMembers[0]!.url);
    await Promise.all(servers.map((server) => server[Symbol.asyncDispose]()));
    const restarted = startInitialMembers();
    await using _cleanup = disposeAll(restarted);
    expect(await readInitialMemberStates(restarted)).toEqual(
      initialMembers.map(() => [true, true, ['v']]),
    );

    const newMember = memberConfigs[3]!;
    using client = new V3Client(initialMembers[0]!.url);
    await client.call('memberAdd', { peerUrls: [newMember.peerUrl] });
    await using newServer = startEtcd(newMember, '--initial-cluster-state', 'existing');
    expect(await readStateWhenReady(newMember, newServer)).toEqual([true, true, ['v']]);
  });

  it('serves only health checks until there is a quorum', async () => {
    await using directory = await temporaryDirectory();
    const [a, b] = (await createMemberConfigs(directory.path, ['a', 'b'])) as [
      MemberConfig,
      MemberConfig,
    ];
    const [port = 0] = await freePorts(1);
    const metricsUrl = `http://127.0.0.1:${port}`;
    await using serverA = startEtcd(a, '--listen-metrics-urls', metricsUrl);
    const health = await poll(() => get(metricsUrl, '/health').catch(() => undefined), {
      ...pollOptions,
      what: 'a health check response',
    });
    const pendingRequest = get(a.url, '/version');

    expect([health.status, health.body.trim()]).toEqual([
      503,
      '{"health":"false","reason":"RAFT NO LEADER"}',
    ]);
    expect(serverA.log().map(({ msg }) => msg)).not.toContain(readyMessage);
    await using serverB = startEtcd(b);
    await Promise.all([serverA.waitForLog(readyMessage), serverB.waitForLog(readyMessage)]);
    expect((await pendingRequest).status).toBe(200);
  });

  it('exits on SIGTERM while it waits for a quorum', async () => {
    await using directory = await temporaryDirectory();
    const [a] = await createMemberConfigs(directory.path, ['a', 'b']);
    await using server = startEtcd(a!);
    await server.waitForLog('starting member');

    server.child.kill('SIGTERM');

    expect(await server.waitForExit()).toBe('SIGTERM');
    expect(server.log().map(({ msg }) => msg)).not.toContain(readyMessage);
  });
});

it('etcd2 serves clients before there is a leader, but does not report ready yet', async () => {
  await using directory = await temporaryDirectory();
  const [a, b] = await createMemberConfigs(directory.path, ['a', 'b']);
  await using serverA = spawnEtcd2(a!.args);
  await serverA.waitForLog(noLeaderMessage);

  expect((await get(a!.url, '/v2/keys/')).status).toBe(200);
  expect(serverA.log().map(({ msg }) => msg)).not.toContain(readyMessage);
  await using serverB = spawnEtcd2(b!.args);
  await Promise.all([serverA.waitForLog(readyMessage), serverB.waitForLog(readyMessage)]);
  expect((await get(a!.url, '/v2/members/leader')).status).toBe(200);
});
