// Implements `etcdctl snapshot restore`. It turns a file from `snapshot save`, or the data
// directory of a Corral or real etcd member, into the data directory of one member of a new
// cluster. All members restore from the same source, so they start with the same state.
import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { makeDirs, removeTree } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { planNewCluster } from '../bootstrap/plan.js';
import type { ServerConfig } from '../config/config.js';
import { inspectDataDir } from '../disk/data-dir.js';
import { acquireDataDirLock } from '../disk/acquire-data-dir.js';
import type { Identity } from '../disk/storage.js';
import { removeUnfinishedMember } from '../disk/unfinished-member.js';
import { EtcdDataError } from './errors.js';
import { buildInitialMemberState, readInitialData } from './initial-data.js';
import type { InitialDataOptions } from './initial-data.js';
import { createMemberFromState } from './new-member.js';

type RestoreOptions = InitialDataOptions & {
  /** A snapshot, a backup, or a member's data directory, which may be in use. */
  readonly path: string;
  readonly config: Pick<
    ServerConfig,
    | 'name'
    | 'dataDir'
    | 'walDir'
    | 'initialCluster'
    | 'initialClusterToken'
    | 'initialAdvertisePeerUrls'
  >;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly pid: number;
};

const hashBytes = 32;
const sectorBytes = 512;

/**
 * Creates a member's data directory from a snapshot or backup, and returns its IDs. Never
 * overwrites existing data, and cleans up after a failure.
 */
export async function restoreSnapshot(options: RestoreOptions): Promise<Identity> {
  const { path, skipsHash, bumpRevision = 0, config, clock, logger, pid } = options;
  const { dataDir, walDir, initialCluster, initialClusterToken } = config;
  const plan = planNewCluster(config, initialCluster, initialClusterToken);
  requireEmptyDir('data-dir', dataDir);
  if (walDir !== undefined) requireEmptyDir('wal-dir', walDir);
  if (!skipsHash) requireHash(path);
  const data = await readInitialData(path, { skipsHash, bumpRevision, clock, logger });
  const content = buildInitialMemberState(data, plan);

  // Sort the paths, so that the parent is created first if one directory contains the other.
  const newDirs = [dataDir, walDir]
    .filter((dir) => dir !== undefined)
    .sort()
    .filter(createDir);
  const diskOptions = { dataDir, walDir, clock, logger, pid };
  const lock = await acquireDataDirLock(diskOptions);
  try {
    // Check again while holding the lock, because a concurrent restore may have finished first.
    if (inspectDataDir(dataDir).content !== 'empty') throw dirExistsError('data-dir', dataDir);
    await createMemberFromState(diskOptions, content).catch(async (error: unknown) => {
      await removeUnfinishedMember(dataDir);
      for (const dir of newDirs) removeTree(dir);
      throw error;
    });
  } finally {
    lock.release();
  }
  const revision = data.v3?.store.revision;
  logger.info('restored snapshot', { path, dataDir, walDir, revision, ...content.identity });
  return content.identity;
}

/** Returns whether this call created `dir`. Taking the lock reports any failure. */
function createDir(dir: string): boolean {
  try {
    makeDirs(dirname(dir), 0o700);
    mkdirSync(dir, { mode: 0o700 });
    return true;
  } catch {
    return false;
  }
}

function requireEmptyDir(flag: string, dir: string): void {
  if (!existsSync(dir)) return;
  if (statSync(dir).isDirectory() && readdirSync(dir).length === 0) return;
  throw dirExistsError(flag, dir);
}

function dirExistsError(flag: string, dir: string): EtcdDataError {
  return new EtcdDataError(
    'E_ETCD_PLACE',
    `${flag} "${dir}" exists. Use --${flag} to specify a new directory`,
    { details: { folder: dir } },
  );
}

function requireHash(path: string): void {
  const stats = statSync(path);
  if (stats.isDirectory() || stats.size % sectorBytes === hashBytes) return;
  throw new EtcdDataError(
    'E_ETCD_DAMAGED',
    `snapshot missing hash but --skip-hash-check=false: ${path} is truncated or is not a ` +
      'snapshot. The database in a data directory (member/snap/db) has no hash: to restore ' +
      'that file, add --skip-hash-check',
    { details: { path } },
  );
}
