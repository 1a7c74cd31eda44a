// Makes members save and install Raft snapshots, and confirms it in their logs. The cluster needs a
// `snapshot-count` of at most 100. The filler entries change no key, revision or index.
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

const savedPattern = /saved snapshot/;
/** The messages of Corral, etcd 3.4 and etcd 3.5. */
const installedPattern =
  /restored snapshot of the leader|finished applying incoming snapshot|applied snapshot/;

/** Makes all members save a snapshot, from which they load the current data at their next start. */
export async function saveSnapshots(
  cluster: Cluster,
  environment: Environment = {},
): Promise<void> {
  const { leader, followers } = await cluster.waitFor.roles();
  const log = { cluster, environment, nodes: [leader, ...followers], pattern: savedPattern };
  await expectInLog(log, 'save a snapshot', () => appendEntries(cluster, snapshotEntries));
}

/**
 * Heals a member that is isolated or down, after the leader has discarded the entries that the member
 * lacks. Resolves when the member has installed the leader's snapshot.
 */
export async function healBySnapshot(
  cluster: Cluster,
  node: string,
  environment: Environment = {},
): Promise<void> {
  const log = { cluster, environment, nodes: [node], pattern: installedPattern };
  await expectInLog(log, 'install a snapshot', async () => {
    await appendEntries(cluster, retainedEntries + snapshotEntries);
    // A cut link only holds data back, and would deliver the entries that the leader has sent into it.
    const peers = cluster.plan.nodes.map(({ name }) => name).filter((name) => name !== node);
    await cluster.resetConnections(peers, node);
    await cluster.heal({ node });
  });
  // A real etcd reports its old applied index until it applies an entry after the snapshot.
  await appendEntries(cluster, 1);
}

async function appendEntries(cluster: Cluster, count: number): Promise<void> {
  const deadline = systemClock.now() + timeoutMs;
  let appended = 0;
  while (appended < count) {
    if (systemClock.now() > deadline) {
      const message = `the cluster acknowledged only ${appended} of ${count} writes within ${timeoutMs} ms`;
      throw new ClusterError('E_TIMEOUT', message);
    }
    using connection = await connectGrpc(cluster, (await cluster.waitFor.leader()).name);
    const append = (): Promise<unknown> =>
      connection.call('deleteRange', { key: 'corral-absent-key' }, { 'grpc-timeout': '10S' });
    // After a failure, look for the leader again.
    for (let succeeded = batchSize; succeeded === batchSize && appended < count;) {
      const results = await Promise.allSettled(Array.from({ length: batchSize }, append));
      succeeded = results.filter(({ status }) => status === 'fulfilled').length;
      appended += succeeded;
    }
  }
}

type LogSearch = {
  readonly cluster: Cluster;
  readonly environment: Environment;
  readonly nodes: readonly string[];
  readonly pattern: RegExp;
};

/** Runs `action`, and waits until each node has logged another line that matches. */
async function expectInLog(
  { cluster, environment, nodes, pattern }: LogSearch,
  what: string,
  action: () => Promise<void>,
): Promise<void> {
  const countLines = async (): Promise<readonly number[]> => {
    const matches = (await readMemberLogs(cluster, environment)).filter(({ text }) =>
      pattern.test(text),
    );
    return nodes.map((name) => matches.filter(({ node }) => node === name).length);
  };
  const before = await countLines();
  await action();
  const attempt = async (): Promise<true | undefined> =>
    (await countLines()).every((count, i) => count > (before[i] ?? 0)) || undefined;
  const options = { clock: systemClock, what, timeoutMs: 30_000, intervalMs: 50 };
  await poll(attempt, { ...options, intervalMaxMs: 500 }).catch((error: unknown) => {
    if (!(error instanceof PollTimeoutError)) throw error;
    const message = `${nodes.join(', ')} did not ${what} within ${options.timeoutMs} ms`;
    throw new ClusterError('E_TIMEOUT', message, {
      cause: error,
      remedies: ["check that the test's spec has set: { 'snapshot-count': 100 }"],
    });
  });
}
