// Imports data from a real etcd or from Corral to seed a new cluster. All of the data is read and
// summarized before the cluster is created. It is then written as a single copy from which all
// members start.
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseReader } from '@corral/v3-protocol';
import { errorMessage, makeDirs } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { V3Machine } from '../api/v3/machine/v3-machine.js';
import { usersPath } from '../auth/auth-data.js';
import { keysPrefix } from '../member/common/backend.js';
import { bootstrapTerm } from '../member/state/members.js';
import { EtcdDataError } from './errors.js';
import { locateImportSource } from './find-data.js';
import { readInitialData, v3SnapshotFileName } from './initial-data.js';
import type { InitialData } from './initial-data.js';
import { createMemberFromState } from './new-member.js';
import { isEtcdData } from './detect.js';
import { rejectRunningEtcd } from './import-checks.js';
import { resolveMemberDirs } from './state.js';
import { createEmptyV3Machine, writeEtcdMember } from './write-member.js';
import type { NewEtcdMember } from './write-member.js';

export type ImportSummary = {
  /** The source of the data: for example "etcd 3.5", just "etcd" if the version is unknown, or "Corral". */
  readonly origin: string;
  /** Summary of the v3 data. Omitted if the v3 API was never used. */
  readonly v3?: {
    readonly keys: number;
    readonly revision: number;
    readonly leases: number;
    readonly users: number;
    /** Whether authentication is enabled. */
    readonly isGuarded: boolean;
  };
  /** Summary of the v2 data. Omitted if there are no v2 keys or users. */
  readonly v2?: { readonly keys: number; readonly users: number };
  /** The names of the alarms that were not imported, because they refer to the old members. */
  readonly alarmsLeftOut: readonly string[];
};

export type ImportedData = {
  readonly facts: ImportSummary;
  /** Writes a directory that can be passed to `--initial-data`. */
  readonly writeTo: (dir: string) => Promise<void>;
  /** Writes a data directory for a member that runs a real etcd. The v2 keys are not included. */
  readonly writeForEtcd: (dir: string, etcd: NewEtcdMember) => Promise<void>;
};

type Dependencies = { readonly clock: Clock; readonly logger: Logger; readonly pid: number };

const alarmNames: readonly string[] = ['NONE', 'NOSPACE', 'CORRUPT'];

/** Reads a snapshot, or the data directory of a stopped member. Rejects with EtcdDataError. */
export async function importData(path: string, deps: Dependencies): Promise<ImportedData> {
  // The temp directory may not exist yet in a container.
  makeDirs(tmpdir());
  const workDir = mkdtempSync(join(tmpdir(), 'corral-data-'));
  try {
    const dataPath = await locateImportSource(path, workDir);
    const isFromEtcd = isEtcdData({ dataDir: dataPath });
    const mtimeBefore = isFromEtcd ? latestMtime(dataPath) : 0;
    if (isFromEtcd) rejectRunningEtcd({ dataDir: dataPath });
    const data = await readInitialData(dataPath, { skipsHash: false, ...deps });
    // The file locks of an etcd in another container are not visible, so check for modifications as
    // well.
    if (isFromEtcd && latestMtime(dataPath) !== mtimeBefore) {
      throw new EtcdDataError(
        'E_ETCD_RUNNING',
        `${path} changed while it was being read: a real etcd is using it`,
      );
    }
    return {
      facts: summarize(data, readAlarmNames(dataPath)),
      writeTo: (to) => writeSeedDir(data, to, deps),
      writeForEtcd: (to, etcd) =>
        writeEtcdMember(to, data.v3 ?? createEmptyV3Machine(deps.clock), etcd),
    };
  } catch (error) {
    throw withUserPath(path, workDir, error);
  } finally {
    rmSync(workDir, { recursive: true, force: true });
  }
}

/** Rewrites an error to mention the path that the user gave instead of the temporary paths in `workDir`. */
function withUserPath(path: string, workDir: string, error: unknown): EtcdDataError {
  const code = error instanceof EtcdDataError ? error.code : 'E_ETCD_DAMAGED';
  const message = [join(workDir, 'member'), join(workDir, v3SnapshotFileName), workDir].reduce(
    (result, tempPath) => result.replaceAll(tempPath, path),
    errorMessage(error),
  );
  const details = error instanceof EtcdDataError ? error.details : { path };
  return new EtcdDataError(code, message, { cause: error, details });
}

function latestMtime(dataDir: string): number {
  const files = Object.values(resolveMemberDirs({ dataDir })).flatMap((dir) =>
    readdirSync(dir).map((name) => join(dir, name)),
  );
  return Math.max(...files.map((path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0));
}

function readAlarmNames(dataPath: string): readonly string[] {
  const isFile = !statSync(dataPath).isDirectory();
  const candidates = [
    join(dataPath, v3SnapshotFileName),
    join(resolveMemberDirs({ dataDir: dataPath }).snap, 'db'),
  ];
  const database = isFile ? dataPath : candidates.find((path) => existsSync(path));
  if (database === undefined) return [];
  using reader = new DatabaseReader(database, { skipsHash: true });
  return [...new Set(reader.alarms().map(({ alarm }) => alarmNames[alarm] ?? String(alarm)))];
}

function summarize(
  { origin, store, v3 }: InitialData,
  alarmsLeftOut: readonly string[],
): ImportSummary {
  const nodes = [...store.nodes()];
  const countKeysUnder = (prefix: string): number =>
    nodes.filter(({ path, value }) => value !== undefined && path.startsWith(`${prefix}/`)).length;
  const v2 = { keys: countKeysUnder(keysPrefix), users: countKeysUnder(usersPath) };
  return {
    origin,
    ...(v3 === undefined ? {} : { v3: summarizeV3(v3) }),
    ...(v2.keys + v2.users === 0 ? {} : { v2 }),
    alarmsLeftOut,
  };
}

function summarizeV3({ store, auth }: V3Machine): NonNullable<ImportSummary['v3']> {
  return {
    keys: store.keys,
    revision: store.revision,
    leases: store.leases().length,
    users: auth.userNames().length,
    isGuarded: auth.enabled,
  };
}

/**
 * Writes the data as a member directory for `--initial-data`. It uses placeholder IDs, because each
 * member of the new cluster gets its own ID later.
 */
async function writeSeedDir(
  { index, store, v3 }: InitialData,
  dir: string,
  deps: Dependencies,
): Promise<void> {
  const id = '1';
  const meta = { index: Math.max(index, 1), term: bootstrapTerm, voters: [id] };
  const identity = { clusterId: id, memberId: id };
  await createMemberFromState({ dataDir: dir, ...deps }, { identity, meta, store, v3 });
}
