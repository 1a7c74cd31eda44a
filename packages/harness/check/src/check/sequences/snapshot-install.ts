// Tests a follower that catches up by installing the leader's snapshot (Raft thesis, section 5.1). The
// snapshot replaces all its state, and its open watches must not silently skip the changes in between.
import { checkWatch } from '@corral/history-checker';
import type { Change } from '@corral/history-checker';
import { ClientError } from '@corral/etcd-client';
import { errorMessage, fetchDirectly } from '@corral/kit';
import { linksBetween } from '../../faults.js';
import { createChangeSource } from '../../store/change-source.js';
import type { ChangeSource } from '../../store/change-source.js';
import type { ApiName } from '../../store/store-apis.js';
import { fixedMemberSettings, longLogMember } from '../../engine/settings.js';
import type { MemberSettings } from '../../engine/settings.js';
import { createExpiringState, findUnexpectedState, readState } from './expiring-state.js';
import { connectMember, findAddress, requestTimeoutMs, toNotCovered } from './member-client.js';
import type { MemberClient } from './member-client.js';
import { inject, isolate, sequenceWait, uniqueKey } from './sequence.js';
import type { SequenceClient, SequenceCluster, SequenceResult } from './sequence.js';
import { WatchProbe } from './watch-probe.js';

type Watch = {
  readonly api: ApiName;
  readonly source: ChangeSource;
  readonly probe: WatchProbe;
  readonly from: number;
  /** The acknowledged writes that the watch must deliver. */
  readonly writes: Change[];
};

const savedMetric = 'etcd_debugging_snap_save_total_duration_seconds_count';
const installedMetric = 'etcd_network_snapshot_receive_success';
const batchSize = 100;
/** How many entries a real etcd retains after a snapshot. */
const etcdRetainedEntries = 5_000;
/** How many batches of entries the leader gets to take its snapshots. */
const snapshotBatchesMax = 30;

/**
 * Opens watches on a follower, disconnects it, and changes keys, leases and TTLs. Reconnects it when the
 * leader has discarded those entries. The cluster needs the settings of `withSmallSnapshots`.
 */
export async function installSnapshotUnderWatch(
  cluster: SequenceCluster,
  client: SequenceClient,
  { retainedEntries, longLogSnapshotCount }: MemberSettings = fixedMemberSettings,
): Promise<SequenceResult> {
  const apis = [...client.histories.keys()];
  const directory = `/corral-check/${uniqueKey('snapshot')}`;
  const watchedDirectory = `${directory}/watched`;
  const status = await cluster.status({ units: false });
  const isRealEtcd = status.etcd !== undefined;
  const hasLongLog = longLogSnapshotCount !== undefined && !isRealEtcd;
  const roles = await findRoles(cluster, hasLongLog ? longLogMember : undefined);
  const { name, otherFollowers } = roles;
  using leader = connectMember(findAddress(status, roles.leader), apis);
  using follower = connectMember(findAddress(status, name), apis);
  const watches: Watch[] = [];
  const write = async (value: string | undefined): Promise<void> => {
    for (const { api, writes } of watches)
      writes.push(await writeKey(leader, api, `${watchedDirectory}/key`, value));
  };
  try {
    const changeState = await createExpiringState(leader, directory);
    for (const [api, store] of follower.clients) {
      const source = createChangeSource(store, watchedDirectory, { isRealEtcd });
      const from = (await store.list(watchedDirectory, requestTimeoutMs)).index + 1;
      watches.push({ api, source, probe: new WatchProbe(source, from), from, writes: [] });
    }
    // The first event proves that the watches are open.
    await write('before');
    const earlyProblem = await findWatchProblem(watches, watchedDirectory);
    if (earlyProblem !== undefined)
      return { kind: 'violation', reason: `on ${name}, ${earlyProblem}` };

    // A `cut` would only hold the entries back, and deliver them when it heals.
    const links = linksBetween([name], [leader.name, ...otherFollowers]);
    const reconnect = await inject(cluster, { kind: 'refuse', links });
    const installedBefore = await readCounter(follower, installedMetric);
    const expected = await changeState();
    for (const value of ['first', undefined, 'second']) await write(value);
    await discardLog(
      leader,
      `${directory}/absent`,
      isRealEtcd ? etcdRetainedEntries : retainedEntries,
    );
    await reconnect();
    await waitForCatchUp(cluster, follower, directory);
    const isInstalled = (await readCounter(follower, installedMetric)) > installedBefore;

    await write('after');
    const problem =
      (await findWatchProblem(watches, watchedDirectory)) ??
      findUnexpectedState(name, await readState(follower, directory), expected);
    const event = `${name} ${isInstalled ? 'installed a snapshot' : 'caught up without a snapshot'}`;
    if (problem !== undefined) return { kind: 'violation', reason: `after ${event}, ${problem}` };
    return isInstalled ? { kind: 'passed' } : { kind: 'not-covered', reason: event };
  } catch (error) {
    return toNotCovered(error);
  } finally {
    await Promise.all(watches.map(({ probe }) => probe[Symbol.asyncDispose]()));
  }
}

/** The member `spared` must neither lead, because it would keep its log, nor lose that log to a snapshot. */
async function findRoles(
  cluster: SequenceCluster,
  spared: string | undefined,
): Promise<{ leader: string; name: string; otherFollowers: readonly string[] }> {
  if ((await cluster.waitFor.roles(sequenceWait)).leader === spared) {
    const rejoin = await isolate(cluster, spared);
    await cluster.waitFor.leader({ not: spared, ...sequenceWait });
    await rejoin();
    await cluster.waitFor.healthy(sequenceWait);
  }
  const { leader, followers } = await cluster.waitFor.roles(sequenceWait);
  const name = followers.find((follower) => follower !== spared) ?? followers[0];
  return { leader, name, otherFollowers: followers.filter((follower) => follower !== name) };
}

/** Sets `key`, or deletes it if `value` is undefined. */
async function writeKey(
  { etcd2, etcd3 }: MemberClient,
  api: ApiName,
  key: string,
  value: string | undefined,
): Promise<Change> {
  const index =
    api === 'v2'
      ? (await (value === undefined ? etcd2?.keys.delete(key) : etcd2?.keys.set(key, value)))?.node
          .modifiedIndex
      : (await (value === undefined ? etcd3?.delete(key) : etcd3?.put(key, value)))?.revision;
  return { index: index ?? 0, key, value };
}

async function findWatchProblem(
  watches: readonly Watch[],
  key: string,
): Promise<string | undefined> {
  for (const { api, source, probe, from, writes } of watches) {
    const until = writes.at(-1)?.index ?? from;
    await probe.waitFor(until);
    const { changes } = probe;
    const after = changes.at(-1)?.index ?? from - 1;
    const gaps = probe.isHistoryGone ? [await source.describeGap(after + 1)] : [];
    const cleared = gaps.map(({ revision, ...gap }) => ({ ...gap, after, next: revision + 1 }));
    const watcher = {
      name: `of the ${api} API`,
      key,
      recursive: true,
      changes,
      from,
      until,
      cleared,
    };
    const verdict = checkWatch([watcher], writes);
    if (verdict.kind === 'violation') return `its ${verdict.reason}`;
  }
  return undefined;
}

/**
 * Makes the leader discard the entries that it has now. The log is filled with deletions of `absentKey`, which
 * cause no events, so the v2 event history keeps its contents.
 */
async function discardLog(
  leader: MemberClient,
  absentKey: string,
  retainedEntries: number,
): Promise<void> {
  const store = leader.clients.get('v3') ?? leader.clients.get('v2');
  const append = async (): Promise<void> => {
    const result = await store?.perform(absentKey, { kind: 'delete' });
    if (result?.failure !== undefined) throw new ClientError('E_UNKNOWN_OUTCOME', result.failure);
  };
  const appendBatch = (): Promise<unknown> =>
    Promise.all(Array.from({ length: batchSize }, append));
  for (let count = 0; count < retainedEntries; count += batchSize) await appendBatch();
  // The first snapshot may have started too early, and the second is counted before the log is compacted.
  const target = (await readCounter(leader, savedMetric)) + 3;
  for (let batch = 0; batch < snapshotBatchesMax; batch += 1) {
    await appendBatch();
    if ((await readCounter(leader, savedMetric)) >= target) return;
  }
}

/** Waits until the member serves a linearizable read. Rejects if it does not. */
async function waitForCatchUp(
  cluster: SequenceCluster,
  { name, clients }: MemberClient,
  directory: string,
): Promise<void> {
  // A read can be lost while the member reconnects, so start with a short timeout.
  let timeoutMs = 100;
  const read = (): Promise<unknown> => {
    timeoutMs = Math.min(2 * timeoutMs, requestTimeoutMs);
    return Promise.all(
      [...clients.values()].map((store) => store.list(directory, timeoutMs)),
    ).catch(() => undefined);
  };
  await cluster.waitFor.until(`${name} to catch up`, read, sequenceWait);
}

async function readCounter({ name, url }: MemberClient, metric: string): Promise<number> {
  try {
    const response = await fetchDirectly(`${url}/metrics`, {
      signal: AbortSignal.timeout(requestTimeoutMs),
    });
    const samples = (await response.text()).matchAll(new RegExp(`^${metric}\\b.* (\\S+)$`, 'gm'));
    return [...samples].reduce((sum, [, value]) => sum + Number(value), 0);
  } catch (error) {
    throw new ClientError(
      'E_NO_ENDPOINT',
      `cannot read the metrics of ${name}: ${errorMessage(error)}`,
    );
  }
}
