// Helpers for creating, opening and writing to a member's data directory on a test disk.
import { silentLogger } from '@corral/kit';
import type { Logger } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import type { Entry, HardState } from '@corral/raft';
import { createMember, openMember } from '../../../src/disk/data-dir.js';
import type { DataDirOptions } from '../../../src/disk/data-dir.js';
import type { DiskFs } from '../../../src/disk/disk-fs.js';
import type { FileStorage } from '../../../src/disk/file-storage.js';
import type { RecoveredState } from '../../../src/disk/storage.js';
import { makeHardState, identity } from './entries.js';
import { MemoryDisk } from './memory-disk.js';

export const dataDir = '/data';
export const walDir = `${dataDir}/member/wal`;
export const snapDir = `${dataDir}/member/snap`;

export function dataDirOptions(
  fs: DiskFs,
  overrides: Partial<DataDirOptions> = {},
): DataDirOptions {
  return {
    dataDir,
    clock: new ManualClock(),
    logger: silentLogger,
    pid: process.pid,
    segmentBytes: 4096,
    reserveBytes: 2048,
    fs,
    ...overrides,
  };
}

export async function createStorage(
  fs: DiskFs,
  member: { readonly entries?: readonly Entry[]; readonly hardState?: HardState } = {},
  overrides: Partial<DataDirOptions> = {},
): Promise<void> {
  const { entries = [], hardState = makeHardState(0) } = member;
  await createMember(dataDirOptions(fs, overrides), { identity, hardState, entries });
}

export async function openStorage(
  fs: DiskFs,
  overrides: Partial<DataDirOptions> & { readonly logger?: Logger } = {},
): Promise<{ readonly recovered: RecoveredState; readonly storage: FileStorage }> {
  return openMember(dataDirOptions(fs, overrides), () => undefined);
}

export async function openNewStorage(
  member: Parameters<typeof createStorage>[1] = {},
  overrides: Partial<DataDirOptions> = {},
): Promise<{ readonly disk: MemoryDisk; readonly storage: FileStorage }> {
  const disk = new MemoryDisk();
  await createStorage(disk, member);
  const { storage } = await openStorage(disk, overrides);
  return { disk, storage };
}

/** Saves one batch and waits until it is durable. */
export async function save(
  storage: FileStorage,
  runs: readonly (readonly Entry[])[],
  hardState?: HardState,
): Promise<void> {
  await storage.save({ runs, hardState, installed: undefined });
}

/** Writes and commits a snapshot with one chunk of `text`. */
export async function saveSnapshot(
  storage: FileStorage,
  meta: { readonly index: number; readonly term: number },
  text: string,
): Promise<void> {
  const fullMeta = { ...meta, voters: ['a1'] };
  const writer = await storage.createSnapshot(fullMeta);
  await writer.write(Buffer.from(text));
  await writer.finish();
  await storage.commitSnapshot(fullMeta);
}

/** Installs a snapshot from the leader, which replaces the entire log. */
export async function installSnapshot(
  storage: FileStorage,
  meta: { readonly index: number; readonly term: number },
  text: string,
): Promise<void> {
  const installed = { ...meta, voters: ['a1'] };
  const writer = await storage.createSnapshot(installed);
  await writer.write(Buffer.from(text));
  await writer.finish();
  await storage.save({ runs: [], hardState: undefined, installed });
}

export function snapshotText(recovered: RecoveredState): string | undefined {
  const { snapshot } = recovered;
  if (snapshot === undefined) return undefined;
  return [...snapshot.chunks].map((chunk) => Buffer.from(chunk).toString()).join('');
}
