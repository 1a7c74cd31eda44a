// Tests what a member guarantees when it reports ready. As in real etcd, it has a leader and has
// applied everything that the cluster had committed, including its own name.
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { ending, planCluster, spawnEtcd2 } from '../support/etcd2.js';
import type { ClusterMember, Etcd2 } from '../support/etcd2.js';
import { get } from '../support/exchange.js';
import { temporaryDirectory } from '../support/member.js';
import { V3Client } from '../support/v3-client.js';

const program = join(import.meta.dirname, '../../bin/etcd.js');
const ready = 'ready to serve client requests';
const noLeader = 'serving clients without a leader';
const soon = { timeoutMs: 30_000, clock: systemClock };

function start({ words }: Pick<ClusterMember, 'words'>, ...more: readonly string[]): Etcd2 {
  const flags = words.map((word) => word.replace(/^-(?=[a-z])/, '--'));
  return spawnEtcd2([...flags, ...more], {}, program);
}

/**
 * Waits until the member reports ready. Returns whether it has a leader, whether it knows its own
 * name, and its local values of key "k".
 */
async function found({ name, url }: ClusterMember, server: Etcd2): Promise<readonly unknown[]> {
  await server.logged(ready);
  using client = new V3Client(url);
  const [status, list, { kvs }] = await Promise.all([
    client.call('status', {}),
    client.call('memberList', { linearizable: false }),
    client.call('range', { key: 'k', serializable: true }),
  ]);
  const own = list.members.find((member) => member.clientUrls.includes(url));
  return [status.leader !== 0n, own?.name === name, kvs.map(({ value }) => value)];
}

async function put(url: string): Promise<void> {
  using client = new V3Client(url);
  await client.call('put', { key: 'k', value: 'v' });
}

describe('etcd readiness', () => {
  it('has a leader, its name and all keys when ready, also after a full restart and as a new member', async () => {
    await using directory = await temporaryDirectory();
    const plan = await planCluster(directory.path, ['a', 'b', 'c', 'd']);
    const first = plan.slice(0, 3);
    const known = first.map(({ name, peerUrl }) => `${name}=${peerUrl}`);
    const with3 = ['--initial-cluster', known.join(','), '--strict-reconfig-check=false'];
    const startFirst = (): readonly Etcd2[] => first.map((member) => start(member, ...with3));
    const founds = (servers: readonly Etcd2[]) =>
      Promise.all(first.map((member, i) => found(member, servers[i]!)));

    const begun = startFirst();
    expect(await founds(begun)).toEqual(first.map(() => [true, true, []]));
    await put(first[0]!.url);
    await Promise.all(begun.map((one) => one[Symbol.asyncDispose]()));
    const again = startFirst();
    await using _ending = ending(again);
    expect(await founds(again)).toEqual(first.map(() => [true, true, ['v']]));

    const newcomer = plan[3]!;
    using client = new V3Client(first[0]!.url);
    await client.call('memberAdd', { peerUrls: [newcomer.peerUrl] });
    await using joined = start(newcomer, '--initial-cluster-state', 'existing');
    expect(await found(newcomer, joined)).toEqual([true, true, ['v']]);
  });

  it('only serves health checks until there is a quorum', async () => {
    await using directory = await temporaryDirectory();
    const [a, b] = (await planCluster(directory.path, ['a', 'b'])) as [
      ClusterMember,
      ClusterMember,
    ];
    const [port = 0] = await freePorts(1);
    const figures = `http://127.0.0.1:${port}`;
    await using one = start(a, '--listen-metrics-urls', figures);
    const health = await poll(() => get(figures, '/health').catch(() => undefined), {
      ...soon,
      what: 'a health check response',
    });
    const asked = get(a.url, '/version');

    expect([health.status, health.body.trim()]).toEqual([
      503,
      '{"health":"false","reason":"RAFT NO LEADER"}',
    ]);
    expect(one.log().map(({ msg }) => msg)).not.toContain(ready);
    await using two = start(b);
    await Promise.all([one.logged(ready), two.logged(ready)]);
    expect((await asked).status).toBe(200);
  });

  it('exits on SIGTERM while it waits for a quorum', async () => {
    await using directory = await temporaryDirectory();
    const [a] = await planCluster(directory.path, ['a', 'b']);
    await using one = start(a!);
    await one.logged('starting member');

    one.child.kill('SIGTERM');

    expect(await one.ended()).toBe('SIGTERM');
    expect(one.log().map(({ msg }) => msg)).not.toContain(ready);
  });
});

it('etcd2 serves clients without a leader, like etcd 2.3, but reports ready only once there is one', async () => {
  await using directory = await temporaryDirectory();
  const [a, b] = await planCluster(directory.path, ['a', 'b']);
  await using one = spawnEtcd2(a!.words);
  await one.logged(noLeader);

  expect((await get(a!.url, '/v2/keys/')).status).toBe(200);
  expect(one.log().map(({ msg }) => msg)).not.toContain(ready);
  await using two = spawnEtcd2(b!.words);
  await Promise.all([one.logged(ready), two.logged(ready)]);
  expect((await get(a!.url, '/v2/members/leader')).status).toBe(200);
});
