// Reads the data that seeds a new cluster, from a snapshot, a member's data directory or a backup.
// All members must read the same data. The cluster ID is derived from the data, so a member with
// different data is detected.
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseReader } from '@corral/v3-protocol';
import type { Clock, Logger } from '@corral/kit';
import type { Store } from '@corral/v2-store';
import { Alarms } from '../api/v3/machine/alarms.js';
import { V3Machine } from '../api/v3/machine/v3-machine.js';
import { clusterIdWithData } from '../member/common/ids.js';
import type { BootstrapPlan } from '../bootstrap/plan.js';
import { readMember } from '../disk/read-member.js';
import { Applier } from '../member/state/applier.js';
import { clusterPrefix } from '../member/common/backend.js';
import { defaultWatchHistory } from '../config/limits.js';
import { bootstrapTerm } from '../member/state/members.js';
import type { Members } from '../member/state/members.js';
import { addMemberChange, encodeInitialSnapshot } from './new-member.js';
import type { InitialMemberState } from './new-member.js';
import { isEtcdData } from './detect.js';
import { EtcdV2State, formatEtcdName, readEtcdData, toMajorMinor } from './state.js';
import { readV3Data } from './v3-data.js';

export type InitialData = {
  /**
   * The index of the last log entry that the data reflects. The new cluster continues from this
   * index, because leases refer to log indexes.
   */
  readonly index: number;
  /** Keys, users and roles of the v2 API. */
  readonly store: Store;
  /** The cluster membership kept in `store`. It starts empty. */
  readonly members: Members;
  /** The v3 state, or undefined if the v3 API was never used. */
  readonly v3: V3Machine | undefined;
  /** The source of the data: for example "etcd 3.5", just "etcd" if the version is unknown, or "Corral". */
  readonly origin: string;
};

type Dependencies = { readonly clock: Clock; readonly logger: Logger };

/**
 * The name of an optional v3 snapshot in a backup directory. If it exists, it replaces the v3 keys
 * in the backup.
 */
export const v3SnapshotFileName = 'snapshot.db';

export type InitialDataOptions = {
  /** Whether to accept a snapshot with a missing or wrong hash. */
  readonly skipsHash: boolean;
  /**
   * The number to add to the v3 revision. Bumping it cancels the watches that clients started on
   * the old cluster.
   */
  readonly bumpRevision?: number;
};

/** Reads a snapshot or a data directory, which may be in use. Rejects if it cannot be read. */
export async function readInitialData(
  path: string,
  { skipsHash, bumpRevision = 0, ...deps }: Dependencies & InitialDataOptions,
): Promise<InitialData> {
  const data = await readSnapshotOrDir(path, { skipsHash, ...deps });
  if (bumpRevision > 0) data.v3?.store.leaveOutRevisions(bumpRevision);
  return data;
}

async function readSnapshotOrDir(
  path: string,
  { skipsHash, ...deps }: Dependencies & { readonly skipsHash: boolean },
): Promise<InitialData> {
  const isDir = statSync(path).isDirectory();
  const snapshot = isDir ? join(path, v3SnapshotFileName) : path;
  const hasSnapshot = existsSync(snapshot);
  const hasMember = isDir && (existsSync(join(path, 'member')) || !hasSnapshot);
  const data = hasMember ? await readDataDir(path, deps) : emptyInitialData();
  if (!hasSnapshot) return data;
  const v3 = readV3Data(snapshot, [], deps.clock, { skipsHash });
  return { ...data, v3, origin: hasMember ? data.origin : readSnapshotOrigin(snapshot) };
}

function readSnapshotOrigin(snapshot: string): string {
  using database = new DatabaseReader(snapshot, { skipsHash: true });
  return formatEtcdName({ version: toMajorMinor(database.clusterVersion()) });
}

/** Builds the initial state for the member described by `plan`. */
export function buildInitialMemberState(
  { index, store, members, v3 }: InitialData,
  plan: BootstrapPlan & { readonly kind: 'new' },
): InitialMemberState {
  for (const { id, peerUrls } of plan.members) members.applyChange(addMemberChange(id, peerUrls));
  const voters = plan.members.map(({ id }) => id);
  const meta = { index: Math.max(index, voters.length), term: bootstrapTerm, voters };
  const content = { meta, store, v3 };
  const clusterId = clusterIdWithData(plan.clusterId, encodeInitialSnapshot(content));
  return { identity: { clusterId, memberId: plan.memberId }, ...content };
}

function emptyInitialData(): InitialData {
  const { store, members } = new EtcdV2State();
  return { index: 0, store, members, v3: undefined, origin: 'etcd' };
}

/** Reads a data directory, and drops the old cluster's membership and version. */
async function readDataDir(dataDir: string, deps: Dependencies): Promise<InitialData> {
  const data = await (isEtcdData({ dataDir }) ? readEtcdDataDir : readCorralDataDir)(dataDir, deps);
  for (const name of ['members', 'removed_members', 'version']) {
    const path = `${clusterPrefix}/${name}`;
    data.store.apply({ kind: 'delete', path, dir: true, recursive: true });
  }
  data.members.reload();
  return data;
}

async function readEtcdDataDir(
  dataDir: string,
  { clock, logger }: Dependencies,
): Promise<InitialData> {
  const data = await readEtcdData({ dataDir }, logger, (path, entries) =>
    readV3Data(path, entries, clock),
  );
  const { state, index, v3 } = data;
  return { index, store: state.store, members: state.members, v3, origin: formatEtcdName(data) };
}

/**
 * Reads a Corral data directory. Like a backup, it includes every log entry, even those not known
 * to be committed.
 */
async function readCorralDataDir(
  dataDir: string,
  { clock, logger }: Dependencies,
): Promise<InitialData> {
  const { snapshot, entries } = await readMember({ from: { dataDir } }, logger);
  const v3 = new V3Machine({ clock, defer: (run) => run() });
  const applier = new Applier(noopListener, { historyMax: defaultWatchHistory, v3 });
  if (snapshot !== undefined) applier.restore(snapshot.meta, snapshot.chunks);
  for (const entry of entries) {
    if (entry.index > applier.appliedIndex) applier.apply(entry);
    while (applier.isBusy) applier.continue();
  }
  // Clear the alarms, which refer to the old members.
  v3.alarms.restore(new Alarms().encode());
  const { appliedIndex: index, store, members, hasV3 } = applier;
  return { index, store, members, v3: hasV3 ? v3 : undefined, origin: 'Corral' };
}

const noopListener = {
  onRequest: (): void => undefined,
  onMembership: (): void => undefined,
  onClusterData: (): void => undefined,
};
