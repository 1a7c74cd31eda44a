// Checks that can reject the import of a real etcd's data. Each error tells the user what to do
// instead.
import { readdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { listDirOrEmpty, systemErrorCode, tryUnlessExhausted } from '@corral/kit';
import type { Logger } from '@corral/kit';
import { parseSegmentName } from '../disk/segment.js';
import { parseSnapshotName } from '../disk/snapshot-file.js';
import { EtcdDataError, describeDecodeError } from './errors.js';
import { isLocked } from './file-locks.js';
import { corruptionAdvice, readEtcdLog } from './log-reader.js';
import { findLocalMember } from './new-member.js';
import type { MemberDirs } from '../disk/data-dir.js';
import { readEtcdRequest } from './requests.js';
import { resolveMemberDirs, formatEtcdName } from './state.js';
import type { EtcdData } from './state.js';

export function copyElsewhereAdvice({ dataDir, walDir }: MemberDirs): string {
  const walFlag = walDir === undefined ? '' : ` --wal-dir ${walDir}`;
  return (
    `copy it to another location: run "etcd2 backup --data-dir ${dataDir}${walFlag} ` +
    '--backup-dir DIR", then start with --data-dir DIR, and add --force-new-cluster for ' +
    'the first start only'
  );
}

/**
 * Throws if the data or WAL directory is a mount point, such as a container volume. The import
 * writes to a sibling directory, which would be outside the volume and may not be persistent.
 */
export function rejectMountPoint(dirs: MemberDirs): void {
  for (const path of [dirs.dataDir, dirs.walDir]) {
    if (path === undefined) continue;
    if (statSync(path).dev === statSync(dirname(resolve(path))).dev) continue;
    throw new EtcdDataError(
      'E_ETCD_PLACE',
      `${path} contains data of a real etcd, which would be imported into ` +
        `${resolve(path)}.corral, but that path is on another file system. To migrate the ` +
        `data, ${copyElsewhereAdvice(dirs)}`,
      { details: { path } },
    );
  }
}

/**
 * Throws if a real etcd is still using the directories. It would keep accepting writes that the
 * imported copy never sees.
 */
export function rejectRunningEtcd(dirs: MemberDirs): void {
  if (!isWalLocked(resolveMemberDirs(dirs).wal)) return;
  throw new EtcdDataError(
    'E_ETCD_RUNNING',
    `a real etcd is using ${dirs.dataDir}: its log is locked. Stop it first; its data ` +
      'will not be modified',
    { details: { dataDir: dirs.dataDir } },
  );
}

/**
 * Throws unless the data comes from a single-member cluster and is not a backup. Importing each
 * member of a larger cluster would split it into separate clusters.
 */
export function requireSingleMember(dataDir: string, data: EtcdData): void {
  const localMember = findLocalMember(data);
  const otherMembers = data.members
    .filter((member) => member !== localMember)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  if (localMember !== undefined && otherMembers.length === 0) return;
  const etcdName = `a real ${formatEtcdName(data)}`;
  const forceAdvice = 'start once with --force-new-cluster';
  if (localMember === undefined) {
    const problem = `${dataDir} is a backup of ${etcdName}, or its member was removed from its cluster`;
    throw new EtcdDataError(
      'E_ETCD_MEMBERS',
      `${problem}. To create a one-member cluster from it, ${forceAdvice}`,
    );
  }
  const commands = otherMembers.map(({ id, name, peerUrls }) => {
    return `"etcdctl member add ${name === '' ? id : name} ${peerUrls.join(',')}"`;
  });
  throw new EtcdDataError(
    'E_ETCD_MEMBERS',
    `${dataDir} belongs to one of ${data.members.length} members of ${etcdName}, and each ` +
      `member would create a separate cluster. To migrate, stop all members, and ${forceAdvice} ` +
      'on the directory of a member that was up to date. Then, for each other member, run ' +
      `${commands.join(' or ')} and start the member with a new data directory and the ` +
      'settings that the command prints',
    { details: { dataDir, members: data.members.length } },
  );
}

/** Records which etcd member was imported, and up to which point in its log. Stored as JSON. */
export type ImportRecord = {
  readonly memberId: string;
  readonly index: number;
  /**
   * The mtime of the newest WAL file at the time of the import. If the file still has this mtime,
   * etcd has written nothing since.
   */
  readonly changedAt: number | undefined;
  readonly hasV3?: boolean;
};

export function createImportRecord(
  from: MemberDirs,
  { memberId, index, v3 }: EtcdData,
): ImportRecord {
  const changedAt = lastWalMtime(resolveMemberDirs(from).wal);
  return { memberId, index, changedAt, hasV3: v3 !== undefined };
}

/** Rejects if the real etcd accepted writes after the import, because the new directory does not have them. */
export async function rejectChangedSource(
  from: MemberDirs,
  dataDir: string,
  record: ImportRecord,
  logger: Logger,
): Promise<void> {
  if (lastWalMtime(resolveMemberDirs(from).wal) === record.changedAt) return;
  let change: string | undefined;
  try {
    change = await describeChangesSince(from, record);
  } catch (error) {
    // Skip the check if the original directory is gone, because the user may delete it after the import.
    if (systemErrorCode(error) === 'ENOENT') return;
    logger.warn(
      `cannot determine whether a real etcd wrote to ${from.dataDir} after its data was ` +
        `imported into ${dataDir}, which this member uses: ` +
        `${describeDecodeError(error).replace(corruptionAdvice, '')}. If it did, this member does not have ` +
        'those writes',
    );
  }
  if (change === undefined) return;
  throw new EtcdDataError(
    'E_ETCD_CHANGED',
    `${from.dataDir} contains ${change} that are not in ${dataDir}, where its data was ` +
      `imported earlier. To continue without them, start with --data-dir ${dataDir}. To ` +
      `import the data again and include them, move ${dataDir} away`,
    { details: { dataDir: from.dataDir } },
  );
}

async function describeChangesSince(
  from: MemberDirs,
  record: ImportRecord,
): Promise<string | undefined> {
  const laterWrites = 'later writes of a real etcd';
  try {
    const { memberId, entries } = await readEtcdLog(resolveMemberDirs(from).wal, record.index);
    if (memberId !== record.memberId) return 'keys of another real etcd';
    const writes = entries.filter(({ type, data }) => {
      const request = type === 0 ? readEtcdRequest(data) : undefined;
      if (request === undefined) return false;
      return 'path' in request
        ? !request.path.startsWith('/0/')
        : request.kind === 'v3' && record.hasV3 === true;
    });
    return writes.length === 0 ? undefined : `${writes.length} ${laterWrites}`;
  } catch (error) {
    if (hasFilesAfter(from, record.index)) return laterWrites;
    throw error;
  }
}

/**
 * Whether the names of etcd's WAL and snapshot files show that it advanced past `index`. This works
 * even after etcd has purged that part of its log.
 */
function hasFilesAfter(from: MemberDirs, index: number): boolean {
  const { wal, snap } = resolveMemberDirs(from);
  return (
    listDirOrEmpty(wal).some((name) => (parseSegmentName(name)?.firstIndex ?? 0) > index + 1) ||
    listDirOrEmpty(snap).some((name) => (parseSnapshotName(name)?.index ?? 0) > index)
  );
}

/** Returns the mtime of the newest WAL file, or undefined if there is no log. */
function lastWalMtime(walDir: string): number | undefined {
  try {
    const newest = listWalFiles(walDir).at(-1);
    return newest === undefined ? undefined : statSync(newest).mtimeMs;
  } catch {
    return undefined;
  }
}

function listWalFiles(walDir: string): readonly string[] {
  const names = readdirSync(walDir).filter((name) => parseSegmentName(name) !== undefined);
  return names.sort().map((name) => join(walDir, name));
}

/** Whether any WAL file is locked, which means that etcd is running. */
function isWalLocked(walDir: string): boolean {
  return tryUnlessExhausted(() => listWalFiles(walDir).some(isLocked)) ?? false;
}
