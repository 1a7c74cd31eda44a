// Rebuilds the v2 store of a real etcd by loading its newest snapshot and applying the later log
// entries according to etcd's rules.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseError, DatabaseReader, MessageType, int, text, uid } from '@corral/etcd3';
import type { MessageOf } from '@corral/etcd3';
import { errorMessage } from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { MembershipChange } from '@corral/raft';
import { Store } from '@corral/store';
import type { Command } from '@corral/store';
import type { V3Machine } from '../api/v3/machine/v3-machine.js';
import { clusterPrefix, keysPrefix } from '../member/backend.js';
import type { Member } from '../member/backend.js';
import { historyMax } from '../config/limits.js';
import { Members, encodeChangeContext } from '../member/members.js';
import { EtcdDataError, reasonOf } from './errors.js';
import { advice, readEtcdLog } from './log-reader.js';
import type { EtcdEntry, EtcdLog } from './log-reader.js';
import { readEtcdRequest } from './requests.js';
import { newestEtcdSnapshot } from './snapshot-reader.js';

export type EtcdFolders = { readonly dataDir: string; readonly walDir?: string | undefined };

/** Returns the paths of a member's WAL and snapshot directories. */
export function memberFolders({ dataDir, walDir }: EtcdFolders): {
  readonly wal: string;
  readonly snap: string;
} {
  const member = join(dataDir, 'member');
  return { wal: walDir ?? join(member, 'wal'), snap: join(member, 'snap') };
}

/** The newest etcd version whose data Corral can read. */
const newest = { major: 3, minor: 7 } as const;
const throughApi =
  '. Nothing was changed. Copy the keys through the API of that etcd (etcdctl make-mirror)';
const entryType = { normal: 0, change: 1 } as const;
const confChange = new MessageType('ConfChange', {
  type: int(2),
  nodeId: uid(3),
  context: text(4),
});
const changeType = { add: 0, remove: 1, update: 2, addLearner: 3 } as const;

export class EtcdState {
  readonly store = new Store({ namespaces: [clusterPrefix, keysPrefix], historyMax });
  readonly members = new Members(this.store);
  /** The number of v3 requests seen. They are not applied here, because the v3 API has a separate store. */
  v3Requests = 0;

  apply(entry: EtcdEntry): void {
    if (entry.type === entryType.normal) this.#applyRequest(entry.data);
    else if (entry.type === entryType.change) this.#applyChange(confChange.decode(entry.data));
    else throw new EtcdDataError('E_ETCD_VERSION', `it has the unknown type ${entry.type}`);
  }

  #applyRequest(data: Buffer): void {
    const request = readEtcdRequest(data);
    if (request === undefined) return;
    if (request.kind === 'v3') this.v3Requests += 1;
    else if (request.kind === 'expire') this.store.expire(request.now);
    else if (!this.#isOfNobody(request)) {
      this.store.apply(request);
      if (request.path.startsWith(`${clusterPrefix}/`)) this.members.reload();
    }
  }

  /** Attributes that a member publishes after its removal are ignored. */
  #isOfNobody({ path }: Exclude<Command, { readonly kind: 'expire' }>): boolean {
    const id = /^\/0\/members\/([0-9a-f]{1,16})\/attributes$/.exec(path)?.[1];
    return id !== undefined && this.members.get(id) === undefined;
  }

  /** As in etcd, a change that conflicts with the current membership has no effect. */
  #applyChange({ type, nodeId, context }: MessageOf<typeof confChange>): void {
    const node = nodeId.toString(16);
    const known = this.members.get(node);
    if (this.members.removed.has(node)) return;
    const about = JSON.parse(context || '{}') as {
      readonly peerURLs?: readonly string[];
      readonly isPromote?: boolean;
    };
    const peerUrls = about.peerURLs ?? [];
    const others = this.members.list().filter(({ id }) => id !== node);
    const isTaken = others.some((other) => other.peerUrls.some((url) => peerUrls.includes(url)));
    const apply = (kind: MembershipChange['kind'], urls: readonly string[]): void => {
      const encoded = encodeChangeContext({ peerUrls: urls, session: 0, sequence: 0 });
      this.members.applyChange({ kind, node, context: encoded });
    };
    if (type === changeType.remove) {
      if (known !== undefined) apply('remove', []);
    } else if (type === changeType.update) {
      if (known !== undefined && !isTaken) apply('update', peerUrls);
    } else if (type === changeType.add || type === changeType.addLearner) {
      const isPromoted = about.isPromote === true && known !== undefined;
      if (isPromoted) apply('add', known.peerUrls);
      else if (known === undefined && !isTaken) {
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
  readonly state: EtcdState;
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
export type ReadV3 = (path: string, entries: readonly EtcdEntry[]) => V3Machine;

/** Shortens a version such as "3.4.27" to "3.4". */
export function releaseOf(version = ''): string | undefined {
  return /^\d+\.\d+/.exec(version)?.[0];
}

/** Returns a name such as "etcd 3.4", or just "etcd" if the version is unknown. */
export function nameOf({ version }: Pick<EtcdData, 'version'>): string {
  return version === undefined ? 'etcd' : `etcd ${version}`;
}

/**
 * Reads the data of a real etcd. All log entries are applied, because etcd persists the commit
 * index only after responding to the client. Throws EtcdDataError.
 */
export async function readEtcdData(
  folders: EtcdFolders,
  logger: Logger,
  readV3?: ReadV3,
): Promise<EtcdData> {
  try {
    return await readFiles(folders, logger, readV3);
  } catch (error) {
    if (error instanceof EtcdDataError) throw error;
    if (error instanceof DatabaseError) {
      const text = `${error.message.replace(/\.$/, '')}${advice}`;
      throw new EtcdDataError('E_ETCD_DAMAGED', text, { cause: error, details: error.details });
    }
    throw new EtcdDataError(
      'E_ETCD_ACCESS',
      `cannot read the data of a real etcd in ${folders.dataDir}: ${errorMessage(error)}. Nothing was ` +
        'changed. Make its files readable for this process',
      { cause: error, details: { dataDir: folders.dataDir } },
    );
  }
}

async function readFiles(
  folders: EtcdFolders,
  logger: Logger,
  readV3: ReadV3 | undefined,
): Promise<EtcdData> {
  const { wal, snap } = memberFolders(folders);
  // Check the version first, because a newer etcd's files may look corrupt. For example, 3.8 writes
  // no .snap files.
  const stored = versionsIn(join(snap, 'db'));
  for (const one of stored) refuseNewer(folders, one);
  const snapshot = await newestEtcdSnapshot(snap, logger);
  const log = await readEtcdLog(wal, snapshot?.index ?? 0).catch((error: unknown) => {
    throw stored.includes(`${newest.major}.${newest.minor}`) ? withUpgradeHint(error) : error;
  });
  if (log.torn !== undefined) {
    logger.warn(
      'skipped a record that was truncated by a crash; it was never acknowledged',
      log.torn,
    );
  }
  const state = new EtcdState();
  if (snapshot !== undefined) state.store.load(snapshot.content);
  state.members.reload();
  applyAll(state, log, wal);
  const last = log.entries.at(-1) ?? snapshot ?? { index: 0, term: 0 };
  const version = releaseOf(state.members.clusterVersion);
  refuseNewer(folders, version);
  const database = databaseIn(snap, snapshot?.index ?? 0);
  const hasV3 = state.v3Requests > 0 || hasV3Keys(database);
  if (hasV3 && readV3 === undefined) {
    logger.warn(
      `${folders.dataDir} also contains v3 keys, which are not imported: read them with ` +
        'the etcdctl of that etcd (ETCDCTL_API=3 etcdctl get --prefix ""), or start with ' +
        '--enable-v3',
    );
  }
  return {
    state,
    memberId: log.memberId,
    members: state.members.list(),
    version,
    index: last.index,
    term: Math.max(log.term, last.term),
    keptUncommitted: Math.max(0, last.index - Math.max(log.commit, snapshot?.index ?? 0)),
    v3: hasV3 ? readV3?.(database, log.entries) : undefined,
  };
}

/**
 * Returns the path of the current database. A database received from the leader is stored next to
 * the old one until it replaces it, and etcd may have been killed before that step.
 */
function databaseIn(snap: string, snapshotIndex: number): string {
  const usual = join(snap, 'db');
  const sent = join(snap, `${snapshotIndex.toString(16).padStart(16, '0')}.snap.db`);
  return existsSync(sent) && appliedIndexOf(usual) < snapshotIndex ? sent : usual;
}

function appliedIndexOf(path: string): number {
  if (!existsSync(path)) return 0;
  using database = new DatabaseReader(path, { skipsHash: true });
  return database.progress().appliedIndex;
}

const bucketsOfV3 = ['key', 'lease', 'authUsers', 'authRoles'];

/**
 * Whether an etcd 3 database has keys or any other v3 data. Also false if the database is missing
 * or unreadable.
 */
export function hasV3Keys(path: string): boolean {
  try {
    using database = new DatabaseReader(path, { skipsHash: true });
    const hasAny = bucketsOfV3.some((bucket) => database.pairs(bucket).next().done !== true);
    return hasAny || database.progress().compactRevision > 0;
  } catch {
    return false;
  }
}

/**
 * Returns the storage and cluster versions in a database, such as "3.6". Returns an empty list if
 * the database is unreadable, which is reported later.
 */
function versionsIn(path: string): readonly string[] {
  try {
    using database = new DatabaseReader(path, { skipsHash: true });
    return [database.storageVersion(), database.clusterVersion()].flatMap(
      (one) => releaseOf(one) ?? [],
    );
  } catch {
    return [];
  }
}

/** An upgraded member stores the old version until all members of its cluster are upgraded. */
function withUpgradeHint(error: unknown): unknown {
  if (!(error instanceof EtcdDataError) || error.details['isStartMissing'] !== true) return error;
  const hint =
    'If this member was already upgraded to etcd 3.8, which writes no .snap files, its data is not ' +
    'damaged but too new for Corral';
  return new EtcdDataError(error.code, `${error.message}. ${hint}`, { details: error.details });
}

function refuseNewer({ dataDir }: EtcdFolders, version: string | undefined): void {
  const [major = 0, minor = 0] = (version ?? '').split('.').map(Number);
  if (major < newest.major || (major === newest.major && minor <= newest.minor)) return;
  throw new EtcdDataError(
    'E_ETCD_VERSION',
    `${dataDir} was written by etcd ${major}.${minor}, which is too new: Corral reads ` +
      `the data directories of etcd 2.0 to ${newest.major}.${newest.minor}${throughApi}`,
  );
}

function applyAll(state: EtcdState, log: EtcdLog, folder: string): void {
  for (const entry of log.entries) {
    try {
      state.apply(entry);
    } catch (error) {
      const isNewer = error instanceof EtcdDataError;
      const text = `cannot apply entry ${entry.index} of the log in ${folder}: ${reasonOf(error)}`;
      throw new EtcdDataError(
        isNewer ? error.code : 'E_ETCD_DAMAGED',
        `${text}${isNewer ? throughApi : advice}`,
        { cause: error },
      );
    }
  }
}
