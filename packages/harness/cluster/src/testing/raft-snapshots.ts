// Makes members save and install Raft snapshots, and confirms that they did. The cluster needs a
// `snapshot-count` of at most 100. Snapshots are triggered by filling the log with entries that change no key,
// v3 revision or v2 index.
import { toNodeName, toNodeNames } from '@corral/check';
import type { NodeRef } from '@corral/check';
import { ClusterError, PollTimeoutError, poll, systemClock } from '@corral/kit';
import type { Cluster } from '../client/cluster.js';
import { readMemberLogs } from '../client/member-logs.js';
import type { Environment } from '../model/runtime/provider.js';
import { connectGrpc } from './node-connections.js';

/** After a snapshot, Corral and etcd keep this many entries for slow followers. */
const retainedEntries = 5_000;
/** Enough entries for a few snapshots. */
const snapshotEntries = 400;
const batchSize = 100;
const timeoutMs = 60_000;

/** Matches the messages that Corral's etcd, etcd 3.4 and etcd 3.5 log after installing the leader's snapshot. */
const installedPattern =
  /restored snapshot of the leader|finished applying incoming snapshot|applied snapshot/;

type SnapshotOptions = {
  /** The members that must save a snapshot. By default, all of them. */
  readonly members?: readonly NodeRef[];
  /** A user who may write any key, if authentication is enabled. */
  readonly user?: { readonly username: string; readonly password: string };
};

/** Makes members save a snapshot, from which they load the current data at their next start. */
export async function saveSnapshots(
  cluster: Cluster,
  { members, user }: SnapshotOptions = {},
): Promise<void> {
  const nodes = toNodeNames(members ?? (await listMembers(cluster)));
  const countSnapshots = (node: string): Promise<number> =>
    cluster.metric(node, 'etcd_debugging_snap_save_total_duration_seconds_count');
  const before = await Promise.all(nodes.map(countSnapshots));
  await cluster.waitFor.until(
    `${nodes.join(', ')} to save a snapshot, which needs a snapshot-count of at most 100`,
    async () => {
      await appendEntries(cluster, batchSize, { user });
      const counts = await Promise.all(nodes.map(countSnapshots));
      // Wait for two new snapshots, because the first may have started before this call.
      return counts.every((count, i) => count >= (before[i] ?? 0) + 2) || undefined;
    },
    { within: timeoutMs },
  );
}

/** Makes members discard the log entries that they have now. */
export async function compactLogs(
  cluster: Cluster,
  options: Pick<SnapshotOptions, 'members'> = {},
): Promise<void> {
  // Corral's etcd also limits the retained entries to 32 MiB, and a few large entries reach that limit sooner.
  if (cluster.plan.etcd === undefined)
    await appendEntries(cluster, 26, { bytes: 1_400_000, concurrency: 2 });
  else await appendEntries(cluster, retainedEntries);
  await saveSnapshots(cluster, options);
}

/**
 * Heals a member that is isolated or down, after the leader has discarded the entries that the member
 * lacks. Resolves when the member has installed the leader's snapshot.
 */
export async function healBySnapshot(
  cluster: Cluster,
  member: NodeRef,
  environment: Environment = {},
): Promise<void> {
  const node = toNodeName(member);
  const countInstalled = async (): Promise<number> =>
    (await readMemberLogs(cluster, environment)).filter(
      (line) => line.node === node && installedPattern.test(line.text),
    ).length;
  const before = await countInstalled();
  await appendEntries(cluster, retainedEntries + snapshotEntries);
  // On a slow disk, the leader's last snapshot can be far behind its log.
  await saveSnapshots(cluster, { members: [(await cluster.waitFor.leader()).name] });
  // Reset the connections before healing. A cut link only holds data back, so it would otherwise deliver the
  // entries that the leader has already sent.
  const peers = cluster.plan.nodes.map(({ name }) => name).filter((name) => name !== node);
  await cluster.resetConnections(peers, node);
  await cluster.heal({ node });

  const hasInstalled = async (): Promise<true | undefined> =>
    (await countInstalled()) > before || undefined;
  const options = {
    clock: systemClock,
    what: 'install a snapshot',
    timeoutMs: 30_000,
    intervalMs: 50,
  };
  await poll(hasInstalled, { ...options, intervalMaxMs: 500 }).catch((error: unknown) => {
    if (!(error instanceof PollTimeoutError)) throw error;
    const message = `${node} did not install a snapshot within ${options.timeoutMs} ms`;
    throw new ClusterError('E_TIMEOUT', message, {
      cause: error,
      remedies: ["check that the test's spec has set: { 'snapshot-count': 100 }"],
    });
  });
  // A real etcd reports its old applied index until it applies an entry after the snapshot.
  await appendEntries(cluster, 1);
}

async function listMembers(cluster: Cluster): Promise<readonly string[]> {
  const { leader, followers } = await cluster.waitFor.roles();
  return [leader, ...followers];
}

type AppendOptions = {
  readonly bytes?: number;
  readonly concurrency?: number;
  readonly user?: SnapshotOptions['user'];
};

async function appendEntries(
  cluster: Cluster,
  count: number,
  { bytes = 0, concurrency = batchSize, user }: AppendOptions = {},
): Promise<void> {
  const key = 'corral-absent-key'.padEnd(bytes, 'x');
  const deadline = systemClock.now() + timeoutMs;
  let appended = 0;
  while (appended < count) {
    if (systemClock.now() > deadline) {
      const message = `the cluster acknowledged only ${appended} of ${count} writes within ${timeoutMs} ms`;
      throw new ClusterError('E_TIMEOUT', message);
    }
    using connection = await connectGrpc(cluster, (await cluster.waitFor.leader()).name);
    const session =
      user &&
      (await connection.call('authenticate', { name: user.username, password: user.password }));
    const headers = { 'grpc-timeout': '10S', ...(session && { token: session.token }) };
    const append = (): Promise<unknown> => connection.call('deleteRange', { key }, headers);
    // Send batches until a request fails. The outer loop then looks for the leader again.
    for (let succeeded = concurrency; succeeded === concurrency && appended < count;) {
      const results = await Promise.allSettled(Array.from({ length: concurrency }, append));
      succeeded = results.filter(({ status }) => status === 'fulfilled').length;
      appended += succeeded;
    }
  }
}
