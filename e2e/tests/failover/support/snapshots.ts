// Fills a store with every kind of state, reads it back from one member, and observes snapshot transfers.
import { expect, getClientUrl } from 'corral/vitest';
import type { Cluster } from 'corral/vitest';

const hourSeconds = 3_600;
const snapshotLabels = { msgType: 'MsgSnap' };

/** Creates one of everything that a member stores, under `name`. */
export async function createData(cluster: Cluster, node: string, name: string): Promise<void> {
  await using etcd = await cluster.etcd3({ node });
  const { revision } = await etcd.put(`${name}/twice`, 'first');
  await etcd.call('compact', { revision });
  await etcd.put(`${name}/twice`, 'second');
  await etcd.put(`${name}/deleted`, 'gone');
  await etcd.delete(`${name}/deleted`);
  const { id: lease } = await etcd.call('leaseGrant', { ttl: hourSeconds });
  await etcd.put(`${name}/leased`, 'temporary', { lease });
  await etcd.call('roleAdd', { name });
  await etcd.call('roleGrantPermission', { name, perm: { key: `${name}/`, rangeEnd: `${name}0` } });
  await etcd.call('userAdd', { name, password: 'secret' });
  await etcd.call('userGrantRole', { user: name, role: name });
  if (cluster.plan.etcd !== undefined) return;

  const v2 = await cluster.client({ node });
  await v2.keys.set(`/data/${name}/twice`, 'first');
  await v2.keys.set(`/data/${name}/twice`, 'second', { prevExist: true });
  await v2.keys.set(`/data/${name}/empty`, undefined, { dir: true, ttl: hourSeconds });
  await v2.keys.set(`/data/${name}/expiring`, 'temporary', { ttl: hourSeconds });
  await v2.keys.createInOrder(`/data/${name}/queue`, 'job');
  await v2.keys.set('/data/_hidden', name);
  await v2.auth.addRole(`${name}-${revision}`);
  v2.close();
}

export async function deleteData(cluster: Cluster, node: string, name: string): Promise<void> {
  await using etcd = await cluster.etcd3({ node });
  await etcd.call('leaseRevoke', { id: (await etcd.get(`${name}/leased`))?.lease });
  expect(
    await etcd.get(`${name}/leased`),
    `${node} keeps the key of a revoked lease`,
  ).toBeUndefined();
  await etcd.delete({ prefix: `${name}/` });
  await etcd.call('userDelete', { name });
  await etcd.call('roleDelete', { role: name });
  if (cluster.plan.etcd !== undefined) return;

  const v2 = await cluster.client({ node });
  await v2.keys.delete(`/data/${name}`, { recursive: true });
  v2.close();
}

/** Returns everything that clients can read from a member, once it is up to date. */
export async function readState(cluster: Cluster, node: string) {
  await using etcd = await cluster.etcd3({ node, timeoutMs: 30_000 });
  const { kvs, revision } = await etcd.list({ prefix: '' });
  const { compactRevision } = await etcd.call('hashKv', {});
  const { version } = await etcd.call('status', {});
  const { leases } = await etcd.call('leaseLeases', {});
  const { users } = await etcd.call('userList', {});
  const { roles } = await etcd.call('roleList', {});
  const { members, header } = await etcd.call('memberList', {});
  const readLease = async (id: bigint): Promise<unknown> => {
    const { grantedTtl, keys } = await etcd.call('leaseTimeToLive', { id, keys: true });
    return { id, grantedTtl, keys };
  };
  return {
    clusterId: header?.clusterId,
    members: members.toSorted((a, b) => Number(a.id - b.id)),
    kvs,
    revision,
    compactRevision,
    oldestKvs: (await etcd.list({ prefix: '' }, { revision: compactRevision })).kvs,
    leases: new Set(await Promise.all(leases.map(({ id }) => readLease(id)))),
    users: await Promise.all(
      users.map(async (name) => [name, (await etcd.call('userGet', { name })).roles]),
    ),
    roles: await Promise.all(
      roles.map(async (role) => [role, (await etcd.call('roleGet', { role })).perm]),
    ),
    // etcd 3.4 lacks this call.
    authRevision: version.startsWith('3.4.')
      ? undefined
      : (await etcd.call('authStatus', {})).authRevision,
    alarms: (await etcd.call('alarm', {})).alarms,
    v2: cluster.plan.etcd === undefined ? await readV2State(cluster, node) : undefined,
  };
}

async function readV2State(cluster: Cluster, node: string): Promise<unknown> {
  const v2 = await cluster.client({ node });
  try {
    const { node: tree, etcdIndex } = await v2.keys.get('/data', { recursive: true, sorted: true });
    const { node: hidden } = await v2.keys.get('/data/_hidden');
    // A watch from an old index returns an event from the member's history.
    const signal = AbortSignal.timeout(10_000);
    const events = v2.watch('/data/_hidden', { waitIndex: hidden.modifiedIndex, signal });
    const { value: event } = await events.next();
    const url = await getClientUrl(cluster, node);
    const counters = (await (await fetch(`${url}/v2/stats/store`)).json()) as object;
    const state = {
      tree,
      etcdIndex,
      hidden,
      event: event?.node,
      roles: await v2.auth.roles(),
      // Each member counts its own reads and watchers.
      counters: { ...counters, getsSuccess: 0, getsFail: 0, watchers: 0 },
      version: await (await fetch(`${url}/version`)).text(),
    };
    // Unlike the expiration time, the remaining TTL changes.
    return JSON.parse(JSON.stringify(state, (key, value: unknown) => (key === 'ttl' ? 0 : value)));
  } finally {
    v2.close();
  }
}

/** Returns a function that waits until one of the members has sent another snapshot. */
export async function trackSentSnapshots(
  cluster: Cluster,
  senders: readonly string[],
): Promise<() => Promise<unknown>> {
  const name =
    cluster.plan.etcd === undefined
      ? 'etcd_rafthttp_message_sent_latency_seconds_count'
      : 'etcd_network_snapshot_send_success';
  const labels = cluster.plan.etcd === undefined ? snapshotLabels : {};
  const before = await sumMetric(cluster, senders, name, labels);
  return () =>
    cluster.waitFor.until(
      `${senders.join(' or ')} to have sent a snapshot`,
      async () => (await sumMetric(cluster, senders, name, labels)) > before || undefined,
    );
}

export function countFailedSnapshots(
  cluster: Cluster,
  senders: readonly string[],
): Promise<number> {
  return sumMetric(cluster, senders, 'etcd_rafthttp_message_sent_failed_total', snapshotLabels);
}

async function sumMetric(
  cluster: Cluster,
  nodes: readonly string[],
  name: string,
  labels: Readonly<Record<string, string>>,
): Promise<number> {
  const samples = await Promise.all(nodes.map((node) => cluster.metric(node, name, labels)));
  return samples.reduce((sum, sample) => sum + sample, 0);
}
