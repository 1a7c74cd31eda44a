// Rebuilds the v2 store of a real etcd by loading its newest snapshot and applying the later log
// entries according to etcd's rules.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseError, DatabaseReader, MessageType, int, text, uid } from '@corral/v3-protocol';
import type { MessageOf } from '@corral/v3-protocol';
import { errorMessage } from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { MembershipChange } from '@corral/raft';
import { Store } from '@corral/v2-store';
import type { Command } from '@corral/v2-store';
import type { V3Machine } from '../api/v3/machine/v3-machine.js';
import { clusterPrefix, keysPrefix } from '../member/common/backend.js';
import type { Member } from '../member/common/backend.js';
import { defaultWatchHistory } from '../config/limits.js';
import type { MemberDirs } from '../disk/data-dir.js';
import { Members, encodeChangeContext } from '../member/state/members.js';
import { EtcdDataError, describeDecodeError } from './errors.js';
import { corruptionAdvice, readEtcdLog } from './log-reader.js';
import type { EtcdEntry, EtcdLog } from './log-reader.js';
import { readEtcdRequest } from './requests.js';
import { readNewestEtcdSnapshot } from './snapshot-reader.js';

export function resolveMemberDirs({ dataDir, walDir }: MemberDirs): {
  readonly wal: string;
  readonly snap: string;
} {
  const memberDir = join(dataDir, 'member');
  return { wal: walDir ?? join(memberDir, 'wal'), snap: join(memberDir, 'snap') };
}

const newestSupportedVersion = { major: 3, minor: 7 } as const;
const mirrorAdvice =
  '. Nothing was changed. Copy the keys through the API of that etcd (etcdctl make-mirror)';
const entryType = { normal: 0, change: 1 } as const;
const confChange = new MessageType('ConfChange', {
  type: int(2),
  nodeId: uid(3),
  context: text(4),
});
const changeType = { add: 0, remove: 1, update: 2, addLearner: 3 } as const;

export class EtcdV2State {
  readonly store = new Store({
    namespaces: [clusterPrefix, keysPrefix],
    historyMax: defaultWatchHistory,
  });
  readonly members = new Members(this.store);
  /** The number of v3 requests seen. They are not applied here, because the v3 API has a separate store. */
  v3RequestCount = 0;

  apply(entry: EtcdEntry): void {
    if (entry.type === entryType.normal) this.#applyRequest(entry.data);
    else if (entry.type === entryType.change) this.#applyChange(confChange.decode(entry.data));
    else throw new EtcdDataError('E_ETCD_VERSION', `it has the unknown type ${entry.type}`);
  }

  #applyRequest(data: Buffer): void {
    const request = readEtcdRequest(data);
    if (request === undefined) return;
    if (request.kind === 'v3') this.v3RequestCount += 1;
    else if (request.kind === 'expire') this.store.expire(request.now);
    else if (!this.#isForUnknownMember(request)) {
      this.store.apply(request);
      if (request.path.startsWith(`${clusterPrefix}/`)) this.members.reload();
    }
  }

  /**
   * Whether the command publishes the attributes of a member that is not in the cluster, such as a
   * removed one. Such commands are ignored.
   */
  #isForUnknownMember({ path }: Exclude<Command, { readonly kind: 'expire' }>): boolean {
    const id = /^\/0\/members\/([0-9a-f]{1,16})\/attributes$/.exec(path)?.[1];
    return id !== undefined && this.members.get(id) === undefined;
  }

  /** Applies a membership change. As in etcd, a change that conflicts with the current membership has no effect. */
  #applyChange({ type, nodeId, context }: MessageOf<typeof confChange>): void {
    const node = nodeId.toString(16);
    const existing = this.members.get(node);
    if (this.members.removed.has(node)) return;
    const changeContext = JSON.parse(context || '{}') as {
      readonly peerURLs?: readonly string[];
      readonly isPromote?: boolean;
    };
    const peerUrls = changeContext.peerURLs ?? [];
    const otherMembers = this.members.list().filter(({ id }) => id !== node);
    const hasUrlConflict = otherMembers.some((other) =>
      other.peerUrls.some((url) => peerUrls.includes(url)),
    );
    const apply = (kind: MembershipChange['kind'], urls: readonly string[]): void => {
      const encoded = encodeChangeContext({ peerUrls: urls, session: 0, sequence: 0 });
      this.members.applyChange({ kind, node, context: encoded });
    };
    if (type === changeType.remove) {
      if (existing !== undefined) apply('remove', []);
    } else if (type === changeType.update) {
      if (existing !== undefined && !hasUrlConflict) apply('update', peerUrls);
    } else if (type === changeType.add || type === changeType.addLearner) {
      const isPromoted = changeContext.isPromote === true && existing !== undefined;
      if (isPromoted) apply('add', existing.peerUrls);
      else if (existing === undefined && !hasUrlConflict) {
        apply(type === changeType.add ? 'add' : 'addLearner', peerUrls);
      }
    } else {
      throw new EtcdDataError(
        'E_ETCD_VERSION',
        `it is a membership change of the unknown type ${type}`,
      );
    }
  }
}

export type EtcdData = {
  readonly state: EtcdV2State;
  /** The member that owns the directory. In a backup, this ID matches none of the members. */
  readonly memberId: string;
  readonly members: readonly Member[];
  /** The cluster version, such as "3.4", or undefined if the data does not record it. */
  readonly version: string | undefined;
  /** The index of the last applied entry. */
  readonly index: number;
  readonly term: number;
  /** The number of applied entries that were not known to be committed. */
  readonly keptUncommitted: number;
  /** The v3 state, if there is v3 data and the caller passed `readV3`. */
  readonly v3: V3Machine | undefined;
};

/** Reads the v3 database at `path`, and applies the log entries that it does not contain yet. */
export type V3DataReader = (path: string, entries: readonly EtcdEntry[]) => V3Machine;

/** Shortens a version such as "3.4.27" to "3.4". */
export function toMajorMinor(version = ''): string | undefined {
  return /^\d+\.\d+/.exec(version)?.[0];
}

/** Returns a name such as "etcd 3.4", or just "etcd" if the version is unknown. */
export function formatEtcdName({ version }: Pick<EtcdData, 'version'>): string {
  return version === undefined ? 'etcd' : `etcd ${version}`;
}

/**
 * Reads the data of a real etcd. Entries that are not marked as committed are applied too. They may
 * have been acknowledged, because etcd responds to the client before it persists the commit index.
 * Throws EtcdDataError.
 */
export async function readEtcdData(
  dirs: MemberDirs,
  logger: Logger,
  readV3?: V3DataReader,
): Promise<EtcdData> {
  try {
    return await readFiles(dirs, logger, readV3);
  } catch (error) {
    if (error instanceof EtcdDataError) throw error;
    if (error instanceof DatabaseError) {
      const message = `${error.message.replace(/\.$/, '')}${corruptionAdvice}`;
      throw new EtcdDataError('E_ETCD_DAMAGED', message, { cause: error, details: error.details });
    }
    throw new EtcdDataError(
      'E_ETCD_ACCESS',
      `cannot read the data of a real etcd in ${dirs.dataDir}: ${errorMessage(error)}. Nothing was ` +
        'changed. Make its files readable for this process',
      { cause: error, details: { dataDir: dirs.dataDir } },
    );
  }
}

async function readFiles(
  dirs: MemberDirs,
  logger: Logger,
  readV3: V3DataReader | undefined,
): Promise<EtcdData> {
  const { wal, snap } = resolveMemberDirs(dirs);
  // Check the version first, because a newer etcd's files may look corrupt. For example, 3.8 writes
  // no .snap files.
  const storedVersions = readDatabaseVersions(join(snap, 'db'));
  for (const storedVersion of storedVersions) rejectNewerVersion(dirs, storedVersion);
  const snapshot = await readNewestEtcdSnapshot(snap, logger);
  const log = await readEtcdLog(wal, snapshot?.index ?? 0).catch((error: unknown) => {
    throw storedVersions.includes(`${newestSupportedVersion.major}.${newestSupportedVersion.minor}`)
      ? withUpgradeHint(error)
      : error;
  });
  if (log.torn !== undefined) {
    logger.warn(
      'skipped a record that was truncated by a crash; it was never acknowledged',
      log.torn,
    );
  }
  const state = new EtcdV2State();
  if (snapshot !== undefined) state.store.load(snapshot.content);
  state.members.reload();
  applyAll(state, log, wal);
  const lastPosition = log.entries.at(-1) ?? snapshot ?? { index: 0, term: 0 };
  const version = toMajorMinor(state.members.clusterVersion);
  rejectNewerVersion(dirs, version);
  const database = findDatabase(snap, snapshot?.index ?? 0);
  // Skip the database check for a backup, because etcdctl writes backups without the database. A backup is
  // recognized by its member ID, which is not in the member list.
  const isLiveV3Member =
    Number.parseInt(version ?? '') >= 3 && state.members.get(log.memberId) !== undefined;
  if (readV3 !== undefined && snapshot !== undefined && isLiveV3Member)
    rejectOutdatedDatabase(database, snapshot.index);
  const hasV3 = state.v3RequestCount > 0 || hasV3Data(database);
  if (hasV3 && readV3 === undefined) {
    logger.warn(
      `${dirs.dataDir} also contains v3 keys, which are not imported: read them with ` +
        'the etcdctl of that etcd (ETCDCTL_API=3 etcdctl get --prefix ""), or start with ' +
        '--enable-v3',
    );
  }
  return {
    state,
    memberId: log.memberId,
    members: state.members.list(),
    version,
    index: lastPosition.index,
    term: Math.max(log.term, lastPosition.term),
    keptUncommitted: Math.max(0, lastPosition.index - Math.max(log.commit, snapshot?.index ?? 0)),
    v3: hasV3 ? readV3?.(database, log.entries) : undefined,
  };
}

/**
 * Returns the path of the current v3 database, which is normally `db`. When etcd receives a
 * database from the leader, it saves it as INDEX.snap.db and then renames it to `db`. If etcd was
 * killed before the rename, the received file is the current one.
 */
function findDatabase(snapDir: string, snapshotIndex: number): string {
  const defaultPath = join(snapDir, 'db');
  const receivedPath = join(snapDir, `${snapshotIndex.toString(16).padStart(16, '0')}.snap.db`);
  return existsSync(receivedPath) && readAppliedIndex(defaultPath) < snapshotIndex
    ? receivedPath
    : defaultPath;
}

/**
 * Throws if the database lacks entries that the snapshot covers, because the log is only read from
 * there on. etcd commits its database before it saves a snapshot, and refuses such files too.
 */
function rejectOutdatedDatabase(path: string, snapshotIndex: number): void {
  const isMissing = !existsSync(path);
  const appliedIndex = readAppliedIndex(path);
  // Also accept an index of 0, because etcd 3.0 leaves it at 0 until the v3 API is used.
  if (!isMissing && (appliedIndex === 0 || appliedIndex >= snapshotIndex)) return;
  const problem = isMissing ? 'is missing' : `ends at entry ${appliedIndex}`;
  throw new EtcdDataError(
    'E_ETCD_DAMAGED',
    `the database ${path} ${problem}, but the newest snapshot is of entry ${snapshotIndex}, so ` +
      `v3 keys may be lost${corruptionAdvice}`,
    { details: { path } },
  );
}

function readAppliedIndex(path: string): number {
  if (!existsSync(path)) return 0;
  using database = new DatabaseReader(path, { skipsHash: true });
  return database.progress().appliedIndex;
}

const v3Buckets = ['key', 'lease', 'authUsers', 'authRoles'];

/**
 * Whether an etcd 3 database has keys or any other v3 data. Also false if the database is missing
 * or unreadable.
 */
export function hasV3Data(path: string): boolean {
  try {
    using database = new DatabaseReader(path, { skipsHash: true });
    const hasAny = v3Buckets.some((bucket) => database.pairs(bucket).next().done !== true);
    return hasAny || database.progress().compactRevision > 0;
  } catch {
    return false;
  }
}

/**
 * Returns the storage and cluster versions in a database, such as "3.6". Returns an empty list if
 * the database is unreadable, which is reported later.
 */
function readDatabaseVersions(path: string): readonly string[] {
  try {
    using database = new DatabaseReader(path, { skipsHash: true });
    return [database.storageVersion(), database.clusterVersion()].flatMap(
      (version) => toMajorMinor(version) ?? [],
    );
  } catch {
    return [];
  }
}

/**
 * If `error` says that the start of the log is missing, adds a hint that etcd 3.8 may be the cause.
 * The version check can miss 3.8, because a member stores the old version until its whole cluster
 * is upgraded.
 */
function withUpgradeHint(error: unknown): unknown {
  if (!(error instanceof EtcdDataError) || error.details['isStartMissing'] !== true) return error;
  const hint =
    'If this member was already upgraded to etcd 3.8, which writes no .snap files, its data is not ' +
    'damaged but too new for Corral';
  return new EtcdDataError(error.code, `${error.message}. ${hint}`, { details: error.details });
}

function rejectNewerVersion({ dataDir }: MemberDirs, version: string | undefined): void {
  const [major = 0, minor = 0] = (version ?? '').split('.').map(Number);
  if (
    major < newestSupportedVersion.major ||
    (major === newestSupportedVersion.major && minor <= newestSupportedVersion.minor)
  )
    return;
  throw new EtcdDataError(
    'E_ETCD_VERSION',
    `${dataDir} was written by etcd ${major}.${minor}, which is too new: Corral reads ` +
      `the data directories of etcd 2.0 to ${newestSupportedVersion.major}.${newestSupportedVersion.minor}${mirrorAdvice}`,
  );
}

function applyAll(state: EtcdV2State, log: EtcdLog, walDir: string): void {
  for (const entry of log.entries) {
    try {
      state.apply(entry);
    } catch (error) {
      const isNewer = error instanceof EtcdDataError;
      const message = `cannot apply entry ${entry.index} of the log in ${walDir}: ${describeDecodeError(error)}`;
      throw new EtcdDataError(
        isNewer ? error.code : 'E_ETCD_DAMAGED',
        `${message}${isNewer ? mirrorAdvice : corruptionAdvice}`,
        { cause: error },
      );
    }
  }
}
