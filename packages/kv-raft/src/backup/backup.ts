// Backs up a member's data directory. The backup holds the newest snapshot and the log entries
// after it. It gets new cluster and member IDs, so that it can never contact the old cluster. The
// source is neither modified nor locked, so a running member can be backed up. To restore a backup,
// start a member from it with --force-new-cluster. (etcd 2.3 documentation, admin_guide.md,
// "Disaster recovery")
import type { Logger, Prng } from '@corral/kit';
import { defaultPeerUrls } from '../bootstrap/force-new-cluster.js';
import { createMember, inspectDataDir } from '../disk/data-dir.js';
import type { DataDirOptions, MemberDirs } from '../disk/data-dir.js';
import { DiskError } from '../disk/errors.js';
import { acquireDataDirLock } from '../disk/acquire-data-dir.js';
import { readMember } from '../disk/read-member.js';
import type { Identity } from '../disk/storage.js';
import { createFromEtcd } from '../etcd-data/new-member.js';
import { isEtcdData } from '../etcd-data/detect.js';
import { formatEtcdName, readEtcdData } from '../etcd-data/state.js';

export type BackupOptions = Omit<DataDirOptions, 'dataDir' | 'walDir'> & {
  readonly from: MemberDirs;
  readonly to: MemberDirs;
  /** Whether to copy what is readable of a damaged member. The backup may then lack acknowledged writes. */
  readonly salvage?: boolean;
  /** Generates the new cluster and member IDs. */
  readonly prng: Prng;
};

export type BackupResult = {
  readonly identity: Identity;
  readonly lastIndex: number;
  readonly commitIndex: number;
};

/**
 * Copies `from` to `to`, which must not contain a member yet. Entries not known to be committed are
 * copied too. On failure, rejects with DiskError and leaves no member in `to`.
 */
export async function backUp(options: BackupOptions): Promise<BackupResult> {
  const { from, to, fs, prng, logger } = options;
  requireEmptyDataDir(to.dataDir);
  if (isEtcdData(from)) return backUpEtcd(options);
  const { hardState, snapshot, entries } = await readMember(options, logger);
  const identity = { clusterId: generateId(prng), memberId: generateId(prng) };
  const snapshotIndex = snapshot?.meta.index ?? 0;
  const commitIndex = Math.max(hardState.commit, snapshotIndex);
  const entriesAfterSnapshot = entries.filter(({ index }) => index > snapshotIndex);
  const target = { ...options, ...to, walDir: to.walDir };
  // Only the real file system needs a lock. Other processes cannot access an injected one.
  const lock = fs === undefined ? await acquireDataDirLock(target) : undefined;
  try {
    requireEmptyDataDir(to.dataDir);
    await createMember(target, {
      identity,
      hardState: { term: hardState.term, vote: undefined, commit: commitIndex },
      snapshot,
      entries: entriesAfterSnapshot,
    });
  } finally {
    lock?.release();
  }
  logger.info('backed up', { from: from.dataDir, to: to.dataDir, commitIndex });
  return { identity, lastIndex: entriesAfterSnapshot.at(-1)?.index ?? snapshotIndex, commitIndex };
}

/** Creates a Corral backup from the data directory of a real etcd, which may be running. */
async function backUpEtcd(options: BackupOptions): Promise<BackupResult> {
  const { from, to, prng, logger } = options;
  const data = await readEtcdData(from, logger);
  const token = `backup ${data.memberId} ${prng.next()}`;
  const newMember = { peerUrls: defaultPeerUrls, token };
  const target = { ...options, ...to, walDir: to.walDir };
  const lock = await acquireDataDirLock(target);
  let identity: Identity;
  try {
    requireEmptyDataDir(to.dataDir);
    identity = await createFromEtcd(target, data, newMember);
  } finally {
    lock.release();
  }
  logger.info(
    `backed up the data of a real ${formatEtcdName(data)}: to start from the backup, use ` +
      '--force-new-cluster',
    {
      from: from.dataDir,
      to: to.dataDir,
    },
  );
  return { identity, lastIndex: data.index, commitIndex: data.index };
}

type LogPosition = { readonly index: number; readonly term: number };

/**
 * Backs up a cluster by copying the member with the most up-to-date log. Logs are compared as in a
 * Raft election: by last term, then by last index. If `from` includes a majority of the members,
 * the backup contains every acknowledged write.
 * On failure, rejects with DiskError and leaves no member in `to`.
 */
export async function backUpNewest({
  from,
  readableMin = from.length,
  ...options
}: Omit<BackupOptions, 'from' | 'fs'> & {
  /** Damaged members are skipped as long as this many are left. */
  readonly readableMin?: number;
  readonly from: readonly [MemberDirs, ...MemberDirs[]];
}): Promise<BackupResult> {
  let [newest] = from;
  if (from.length === 1) return backUp({ ...options, from: newest });
  let newestPosition: LogPosition = { index: 0, term: 0 };
  let remainingCount = from.length;
  for (const dirs of from) {
    const position = await readLastLogPosition(dirs, options.logger).catch((error: unknown) => {
      remainingCount -= 1;
      if (remainingCount < readableMin) throw error;
      return undefined;
    });
    if (
      position === undefined ||
      position.term < newestPosition.term ||
      (position.term === newestPosition.term && position.index <= newestPosition.index)
    )
      continue;
    [newest, newestPosition] = [dirs, position];
  }
  return backUp({ ...options, from: newest });
}

async function readLastLogPosition(from: MemberDirs, logger: Logger): Promise<LogPosition> {
  const { snapshot, entries } = await readMember({ from }, logger);
  return entries.at(-1) ?? snapshot?.meta ?? { index: 0, term: 0 };
}

function requireEmptyDataDir(dataDir: string): void {
  const { content } = inspectDataDir(dataDir);
  if (content === 'empty') return;
  const owner = content === 'both' ? 'member and a proxy' : content;
  throw new DiskError(
    'E_DATA_DIR_ACCESS',
    `cannot back up to ${dataDir}: it already contains the data of a ${owner}. Specify ` +
      'a new directory',
    { details: { path: dataDir } },
  );
}

function generateId(prng: Prng): string {
  const randomHex32 = (): string =>
    prng
      .below(2 ** 32)
      .toString(16)
      .padStart(8, '0');
  // Zero is not a valid ID.
  return BigInt(`0x${randomHex32()}${randomHex32()}`).toString(16).replace(/^0$/, '1');
}
