// Handles startup on the data directory of a real etcd. That directory is only read. Its data is
// imported into a sibling directory, which this member also uses on later starts.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import { DiskError } from '../disk/errors.js';
import { acquireDataDirLock } from '../disk/acquire-data-dir.js';
import type { StartOptions } from '../bootstrap/start-options.js';
import { removeUnfinishedMember } from '../disk/unfinished-member.js';
import { EtcdDataError } from './errors.js';
import { createFromEtcd } from './new-member.js';
import { importTargetDirs } from './detect.js';
import type { MemberDirs } from '../disk/data-dir.js';
import {
  copyElsewhereAdvice,
  rejectChangedSource,
  requireSingleMember,
  rejectMountPoint,
  rejectRunningEtcd,
  createImportRecord,
} from './import-checks.js';
import type { ImportRecord } from './import-checks.js';
import { hasV3Data, resolveMemberDirs, formatEtcdName, readEtcdData } from './state.js';
import type { EtcdData, V3DataReader } from './state.js';

/** The file in the new directory that records how much of etcd's log was imported. */
const importRecordName = 'taken-over.json';

/**
 * Imports etcd's data, unless an earlier start already did, and returns the directories that this
 * member will use. Rejects with EtcdDataError or DiskError.
 */
export async function importEtcdDataDir(options: StartOptions): Promise<MemberDirs> {
  const { config, logger } = options;
  const dirs = importTargetDirs(config);
  const { dataDir } = dirs;
  rejectRunningEtcd(config);
  if (existsSync(join(dataDir, 'member'))) {
    const record = readImportRecord(dataDir);
    if (record !== undefined) await rejectChangedSource(config, dataDir, record, logger);
    const wasV3Skipped = config.enableV3 && record?.hasV3 !== true;
    if (wasV3Skipped && hasV3Data(join(resolveMemberDirs(config).snap, 'db'))) {
      logger.warn(
        `${dataDir} was created without the v3 keys in ${config.dataDir}. To import them ` +
          `as well, move ${dataDir} away; this discards everything that was written to it`,
      );
    }
    logger.info(`using ${dataDir}, which was imported from the etcd data in ${config.dataDir}`);
    return dirs;
  }
  rejectMountPoint(config);
  const data = await readEtcdData(config, logger, await loadV3Reader(options));
  if (!config.forceNewCluster) requireSingleMember(config.dataDir, data);
  await createImportedMember(options, dirs, data);
  logger.info(
    `imported the keys, users and roles of a real ${formatEtcdName(data)} from ` +
      `${config.dataDir}, which was not modified. This member uses ${dataDir}, as a ` +
      'one-member cluster. Add other members with "etcdctl member add"',
    { dataDir, entries: data.index, keptUncommitted: data.keptUncommitted },
  );
  return dirs;
}

/**
 * Loads the reader for etcd's v3 data. Returns undefined if the v3 API is disabled, because the
 * member could not use that data.
 */
async function loadV3Reader({ config, clock }: StartOptions): Promise<V3DataReader | undefined> {
  if (!config.enableV3) return undefined;
  const { readV3Data } = await import('./v3-data.js');
  return (path, entries) => readV3Data(path, entries, clock);
}

async function createImportedMember(
  options: StartOptions,
  to: MemberDirs,
  data: EtcdData,
): Promise<void> {
  const { config, clock, logger, pid } = options;
  const { dataDir } = to;
  const diskOptions = { ...to, clock, logger, pid };
  // Use a fixed token, so that every attempt generates the same IDs and recognizes the files left
  // by an interrupted one.
  const newMember = { peerUrls: config.initialAdvertisePeerUrls, token: `corral ${data.memberId}` };
  let lock: { release(): void } | undefined;
  try {
    lock = await acquireDataDirLock(diskOptions);
    const record = JSON.stringify(createImportRecord(config, data));
    writeFileSync(join(dataDir, importRecordName), record, { mode: 0o600, flush: true });
    await createFromEtcd(diskOptions, data, newMember);
  } catch (error) {
    if (lock === undefined && isLockedError(error)) throw error;
    // Remove the partly created member. If the import failed because that directory holds unrelated files, this
    // call throws its own error about them instead.
    if (lock !== undefined) await removeUnfinishedMember(dataDir);
    throw new EtcdDataError(
      'E_ETCD_PLACE',
      `cannot import the data of a real ${formatEtcdName(data)} from ${config.dataDir}, which ` +
        `was not modified: ${errorMessage(error)}. Free up space there, or ` +
        copyElsewhereAdvice(config),
      { cause: error, details: { dataDir } },
    );
  } finally {
    lock?.release();
  }
}

function isLockedError(error: unknown): boolean {
  return error instanceof DiskError && error.code === 'E_DATA_DIR_LOCKED';
}

/** Returns undefined if the record is missing or unreadable. */
function readImportRecord(dataDir: string): ImportRecord | undefined {
  try {
    return JSON.parse(readFileSync(join(dataDir, importRecordName), 'utf8')) as ImportRecord;
  } catch {
    return undefined;
  }
}
