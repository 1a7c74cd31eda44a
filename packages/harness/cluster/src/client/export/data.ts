// Exports a cluster's data to a directory, from which a cluster on other machines can start. The
// directory is written atomically.
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { InitialData, Omission } from '@corral/export';
import {
  ClusterError,
  errorMessage,
  makeDirs,
  randomPrng,
  silentLogger,
  systemClock,
} from '@corral/kit';
import type { EtcdFiles } from '@corral/kv-raft/data';
import { bootKeys } from '../../model/store-adapters/contents.js';
import type { StoreKind } from '../../model/plan/cluster-plan.js';
import { newToken } from '../../nodes/host/plan-inputs.js';
import { collectMemberDirs, countMajority } from './member-dirs.js';
import type { DataSource } from './member-dirs.js';
import { saveRealEtcdData } from './real-etcd-data.js';

export type ExportDataOptions = {
  /** The output directory. It must be empty or not exist yet. */
  readonly folder: string;
  /** The etcd implementation that the new cluster runs. */
  readonly store: StoreKind;
  /** Exports only a data directory that a real etcd can start from, without a deployment file. */
  readonly isAlone?: boolean | undefined;
  /** Aborts the export, leaving no files behind. */
  readonly signal?: AbortSignal | undefined;
};

export type ExportedData = {
  /**
   * A fresh initial cluster token. Exported volumes are named after it, so the new cluster never
   * reuses or overwrites the volumes of an earlier export.
   */
  readonly token: string;
  readonly data: InitialData;
  readonly omissions: readonly Omission[];
};

/**
 * Writes the cluster's data to the output directory, in the format that `store` needs. Throws ClusterError
 * E_FAILED.
 */
export async function exportData(
  dataSource: DataSource,
  { folder: dir, store, isAlone: isDataDirOnly = false, signal }: ExportDataOptions,
): Promise<ExportedData> {
  requireEmptyDir(dir);
  const source = { ...dataSource, signal };
  const target = resolve(dir);
  const token = newToken(source.plan.name);
  let workDir: string | undefined;
  try {
    makeDirs(dirname(target));
    workDir = mkdtempSync(`${target}.part-`);
    const backup = join(workDir, 'backup');
    const backupOmissions = await backUp(source, workDir, backup);
    signal?.throwIfAborted();
    if (store === 'corral') {
      renameSync(backup, target);
      return { token, data: { folder: dir }, omissions: backupOmissions };
    }
    const outputDir = join(workDir, 'made');
    mkdirSync(outputDir, { mode: 0o700 });
    const { writeEtcdDataDir, exportForEtcd } = await import('@corral/kv-raft/data');
    if (isDataDirOnly) {
      const { v2Keys } = await writeEtcdDataDir(backup, outputDir, { ...dependencies, token });
      renameSync(outputDir, target);
      return {
        token,
        data: { folder: dir },
        omissions: [...backupOmissions, ...describeOmittedV2Keys(v2Keys)],
      };
    }
    const files = await exportForEtcd(backup, outputDir, dependencies);
    renameSync(outputDir, target);
    return { token, ...describeForEtcd(dir, files, backupOmissions) };
  } catch (error) {
    if (error instanceof ClusterError) throw error;
    const message = `cannot write the data into ${dir}: ${errorMessage(error)}`;
    throw new ClusterError('E_FAILED', message, { cause: error });
  } finally {
    if (workDir !== undefined) rmSync(workDir, { recursive: true, force: true });
  }
}

const dependencies = { clock: systemClock, logger: silentLogger };

/**
 * Backs up the cluster's data into the directory `to`. Returns what could not be backed up. The list is empty
 * unless the members are real etcd servers.
 */
async function backUp(
  source: DataSource,
  workDir: string,
  to: string,
): Promise<readonly Omission[]> {
  const { backUpNewest } = await import('@corral/kv-raft/data');
  const copy = async (from: DataSource): Promise<void> => {
    const options = { ...dependencies, prng: randomPrng(), pid: process.pid, to: { dataDir: to } };
    const dirs = await collectMemberDirs(from, workDir);
    await backUpNewest({ ...options, from: dirs, readableMin: countMajority(from) });
  };
  if (source.plan.etcd !== undefined) return saveRealEtcdData(source, to, copy);
  await copy(source);
  return [];
}

/** Reports the v2 keys that the export omits, except for the directories in `bootKeys`, which are not user data. */
function describeOmittedV2Keys(keys: readonly string[]): readonly Omission[] {
  const userKeys = keys.filter((key) => !bootKeys.includes(key));
  if (userKeys.length === 0) return [];
  return [
    {
      what: `keys of the v2 API (${userKeys.slice(0, 3).join(' ')}${userKeys.length > 3 ? ' ...' : ''})`,
      why: 'etcd 3.6 has no v2 API',
      instead: 'to export them for etcd 3.5, run corral export compose --store etcd --data DIR',
    },
  ];
}

function describeForEtcd(
  dir: string,
  { snapshot, v2Keys, hasV2Users }: EtcdFiles,
  backupOmissions: readonly Omission[],
): Omit<ExportedData, 'token'> {
  const hasSnapshot = snapshot !== undefined;
  if (v2Keys === undefined)
    return { data: { folder: dir, hasSnapshot }, omissions: backupOmissions };
  const { hidden } = v2Keys;
  const users = {
    what: 'users and roles of the v2 API',
    why: 'only keys can be imported',
    instead: 'add them with etcdctl',
  };
  const indexes = {
    what: 'indexes of the v2 API',
    why: 'the keys get new indexes when they are imported',
  };
  const omissions = [...backupOmissions, indexes, ...(hasV2Users ? [users] : [])];
  return { data: { folder: dir, hasSnapshot, v2Keys: { hidden } }, omissions };
}

function requireEmptyDir(dir: string): void {
  const stats = statSync(dir, { throwIfNoEntry: false });
  if (stats === undefined) return;
  if (stats.isDirectory() && readdirSync(dir).length === 0) return;
  throw new ClusterError('E_FAILED', `${dir} already exists, and export does not overwrite it`, {
    remedies: ['choose another directory with --data DIR'],
  });
}
