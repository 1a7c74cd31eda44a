// A copy of a member's data directory that cannot be taken for the member: the newest snapshot and
// the log behind it under new ids, so that it never meets its old cluster. Nothing in the source is
// changed and nobody asks who uses it: a member that runs may be copied. What is made of the copy is
// --force-new-cluster's business. (etcd 2.3 documentation, admin_guide.md, "Disaster recovery")
import type { Logger, Prng } from '@corral/kit';
import { defaultPeerUrls } from '../bootstrap/force-new-cluster.js';
import { createMember, inspectDataDir } from '../disk/data-dir.js';
import type { DataDirOptions, MemberFolders } from '../disk/data-dir.js';
import { DiskError } from '../disk/errors.js';
import { holdDataDir } from '../disk/hold.js';
import { readMember } from '../disk/read-member.js';
import type { Identity } from '../disk/storage.js';
import { createFromEtcd } from '../etcd-data/new-member.js';
import { isEtcdData } from '../etcd-data/recognise.js';
import { nameOf, readEtcdData } from '../etcd-data/state.js';

export type BackupOptions = Omit<DataDirOptions, 'dataDir' | 'walDir'> & {
  readonly from: MemberFolders;
  readonly to: MemberFolders;
  /** For the new ids. */
  readonly prng: Prng;
};

export type BackupResult = {
  readonly identity: Identity;
  /** The last entry in the copy, and the last of which the member knew that it was committed. */
  readonly lastIndex: number;
  readonly commitIndex: number;
};

/**
 * Copies `from` to `to`, which must hold no member yet. Entries that were not known to be committed
 * are copied too. Rejects with DiskError, and leaves no member behind then.
 */
export async function backUp(options: BackupOptions): Promise<BackupResult> {
  const { from, to, fs, prng, logger } = options;
  refuseFull(to.dataDir);
  if (isEtcdData(from)) return backUpEtcd(options);
  const { hardState, snapshot, entries } = await readMember(options, logger);
  const identity = { clusterId: newId(prng), memberId: newId(prng) };
  const base = snapshot?.meta.index ?? 0;
  const commitIndex = Math.max(hardState.commit, base);
  const behind = entries.filter(({ index }) => index > base);
  const target = { ...options, ...to, walDir: to.walDir };
  // Files that are not on the disk are nobody else's.
  const lock = fs === undefined ? await holdDataDir(target) : undefined;
  try {
    refuseFull(to.dataDir);
    await createMember(target, {
      identity,
      hardState: { term: hardState.term, vote: undefined, commit: commitIndex },
      snapshot,
      entries: behind,
    });
  } finally {
    lock?.release();
  }
  logger.info('backed up', { from: from.dataDir, to: to.dataDir, commitIndex });
  return { identity, lastIndex: behind.at(-1)?.index ?? base, commitIndex };
}

/** Makes a backup of ours from the data of a real etcd, which may run. */
async function backUpEtcd(options: BackupOptions): Promise<BackupResult> {
  const { from, to, prng, logger } = options;
  const data = await readEtcdData(from, logger);
  const token = `backup ${data.memberId} ${prng.next()}`;
  const naming = { peerUrls: defaultPeerUrls, token };
  const target = { ...options, ...to, walDir: to.walDir };
  const claim = await holdDataDir(target);
  const identity = await createFromEtcd(target, data, naming).finally(() => claim.release());
  logger.info(
    `backed up the data of a real ${nameOf(data)}: to start from the backup, use ` +
      '--force-new-cluster',
    {
      from: from.dataDir,
      to: to.dataDir,
    },
  );
  return { identity, lastIndex: data.index, commitIndex: data.index };
}

type Place = { readonly index: number; readonly term: number };

/**
 * The backup of a whole cluster: that of the member whose log is the newest, as an election finds it. With a
 * majority of the members at hand, nothing is missing that a client was told of. Rejects with DiskError, and
 * leaves no member behind then.
 */
export async function backUpNewest({
  from,
  ...options
}: Omit<BackupOptions, 'from' | 'fs'> & {
  readonly from: readonly [MemberFolders, ...MemberFolders[]];
}): Promise<BackupResult> {
  let [newest] = from;
  if (from.length === 1) return backUp({ ...options, from: newest });
  let last: Place = { index: 0, term: 0 };
  for (const folders of from) {
    const found = await lastPlace(folders, options.logger);
    if (found.term < last.term || (found.term === last.term && found.index <= last.index)) continue;
    [newest, last] = [folders, found];
  }
  return backUp({ ...options, from: newest });
}

async function lastPlace(from: MemberFolders, logger: Logger): Promise<Place> {
  const { snapshot, entries } = await readMember({ from }, logger);
  return entries.at(-1) ?? snapshot?.meta ?? { index: 0, term: 0 };
}

function refuseFull(dataDir: string): void {
  const { content } = inspectDataDir(dataDir);
  if (content === 'empty') return;
  throw new DiskError(
    'E_DATA_DIR_ACCESS',
    `cannot back up to ${dataDir}: it already contains the data of a ${content}. Specify ` +
      'a new directory',
    { details: { path: dataDir } },
  );
}

function newId(prng: Prng): string {
  const half = (): string =>
    prng
      .below(2 ** 32)
      .toString(16)
      .padStart(8, '0');
  // Never zero, which is no id.
  return BigInt(`0x${half()}${half()}`).toString(16).replace(/^0$/, '1');
}
