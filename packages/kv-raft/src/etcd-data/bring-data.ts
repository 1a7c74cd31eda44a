// Imports data from a real etcd or from Corral for a new cluster. The data is read completely
// before any part of the cluster is created, summarized, and written as one copy from which all
// members start.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseReader } from '@corral/etcd3';
import { errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { V3Machine } from '../api/v3/machine/v3-machine.js';
import { usersPath } from '../auth/auth-data.js';
import { keysPrefix } from '../member/backend.js';
import { firstTerm } from '../member/members.js';
import { EtcdDataError } from './errors.js';
import { findData } from './find-data.js';
import { readInitialData, snapshotName } from './initial-data.js';
import type { InitialData } from './initial-data.js';
import { beginWith } from './new-member.js';
import { isEtcdData } from './recognise.js';
import { refuseRunning } from './refusals.js';
import { memberFolders } from './state.js';
import { emptyV3, writeEtcdMember } from './write-member.js';
import type { NewEtcd } from './write-member.js';

export type BroughtFacts = {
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

export type BroughtData = {
  readonly facts: BroughtFacts;
  /** Writes a directory that can be passed to `--initial-data`. */
  readonly writeTo: (folder: string) => Promise<void>;
  /** Writes a data directory for a member that runs a real etcd. The v2 keys are not included. */
  readonly writeForEtcd: (folder: string, etcd: NewEtcd) => Promise<void>;
};

type Tools = { readonly clock: Clock; readonly logger: Logger; readonly pid: number };

const alarmNames: readonly string[] = ['NONE', 'NOSPACE', 'CORRUPT'];

/** Reads a snapshot, or the data directory of a stopped member. Rejects with EtcdDataError. */
export async function bringData(path: string, tools: Tools): Promise<BroughtData> {
  // The temp directory may not exist yet in a container.
  mkdirSync(tmpdir(), { recursive: true });
  const work = mkdtempSync(join(tmpdir(), 'corral-data-'));
  try {
    const place = await findData(path, work);
    const isOfEtcd = isEtcdData({ dataDir: place });
    const before = isOfEtcd ? lastChange(place) : 0;
    if (isOfEtcd) refuseRunning({ dataDir: place });
    const data = await readInitialData(place, { skipsHash: false, ...tools });
    // The file locks of an etcd in another container are not visible, so check for modifications as
    // well.
    if (isOfEtcd && lastChange(place) !== before) {
      throw new EtcdDataError(
        'E_ETCD_RUNNING',
        `${path} changed while it was being read: a real etcd is using it`,
      );
    }
    return {
      facts: factsOf(data, alarmsIn(place)),
      writeTo: (to) => write(data, to, tools),
      writeForEtcd: (to, etcd) => writeEtcdMember(to, data.v3 ?? emptyV3(tools.clock), etcd),
    };
  } catch (error) {
    throw inWordsOf(path, work, error);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Rewrites an error to mention the path that the user gave instead of the temporary paths in `workDir`. */
function inWordsOf(path: string, work: string, error: unknown): EtcdDataError {
  const code = error instanceof EtcdDataError ? error.code : 'E_ETCD_DAMAGED';
  const text = [join(work, 'member'), join(work, snapshotName), work].reduce(
    (message, one) => message.replaceAll(one, path),
    errorMessage(error),
  );
  const details = error instanceof EtcdDataError ? error.details : { path };
  return new EtcdDataError(code, text, { cause: error, details });
}

function lastChange(dataDir: string): number {
  const files = Object.values(memberFolders({ dataDir })).flatMap((folder) =>
    readdirSync(folder).map((name) => join(folder, name)),
  );
  return Math.max(...files.map((path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0));
}

function alarmsIn(place: string): readonly string[] {
  const isFile = !statSync(place).isDirectory();
  const inFolder = [join(place, snapshotName), join(memberFolders({ dataDir: place }).snap, 'db')];
  const database = isFile ? place : inFolder.find((path) => existsSync(path));
  if (database === undefined) return [];
  using reader = new DatabaseReader(database, { skipsHash: true });
  return [...new Set(reader.alarms().map(({ alarm }) => alarmNames[alarm] ?? String(alarm)))];
}

function factsOf(
  { origin, store, v3 }: InitialData,
  alarmsLeftOut: readonly string[],
): BroughtFacts {
  const nodes = [...store.nodes()];
  const below = (prefix: string): number =>
    nodes.filter(({ path, value }) => value !== undefined && path.startsWith(`${prefix}/`)).length;
  const v2 = { keys: below(keysPrefix), users: below(usersPath) };
  return {
    origin,
    ...(v3 === undefined ? {} : { v3: factsOfV3(v3) }),
    ...(v2.keys + v2.users === 0 ? {} : { v2 }),
    alarmsLeftOut,
  };
}

function factsOfV3({ store, auth }: V3Machine): NonNullable<BroughtFacts['v3']> {
  return {
    keys: store.keys,
    revision: store.revision,
    leases: store.leases().length,
    users: auth.userNames().length,
    isGuarded: auth.enabled,
  };
}

/** Writes the data under placeholder IDs. Each member of the new cluster gets its own ID later. */
async function write(
  { index, store, v3 }: InitialData,
  folder: string,
  tools: Tools,
): Promise<void> {
  const id = '1';
  const meta = { index: Math.max(index, 1), term: firstTerm, voters: [id] };
  const identity = { clusterId: id, memberId: id };
  await beginWith({ dataDir: folder, ...tools }, { identity, meta, store, v3 });
}
