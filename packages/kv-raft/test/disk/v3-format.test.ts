// Tests the log's format level, which rises with the first v3 data or the first learner, so that
// older versions reject the log.
import type { Entry } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { Applier } from '../../src/member/state/applier.js';
import { supportedFormatLevel } from '../../src/disk/format-level.js';
import { encodeRequest } from '../../src/disk/request-codec.js';
import { noopListener, takeSnapshot } from '../support/applier-helpers.js';
import { Counter, addCommand } from '../support/counter-machine.js';
import { makeHardState, setEntry } from '../support/disk/entries.js';
import { MemoryDisk } from '../support/disk/memory-disk.js';
import {
  createStorage,
  installSnapshot,
  openStorage,
  dataDirOptions,
  openNewStorage,
  save,
} from '../support/disk/storage-helpers.js';

const versionMarkerName = 'needs-corral-0.2.0';

function v3Entry(index: number): Entry {
  const data = encodeRequest(
    { session: 7, sequence: index, low: 1 },
    { kind: 'v3', ...addCommand(1) },
  );
  return { index, term: 1, kind: 'command', data, change: undefined };
}

/** Returns the format of each segment, oldest first. */
async function readSegmentFormats(disk: MemoryDisk): Promise<readonly number[]> {
  const walDir = `${dataDirOptions(disk).dataDir}/member/wal`;
  const names = (await disk.list(walDir)).filter((name) => name.endsWith('.wal')).sort();
  return Promise.all(
    names.map(async (name) => (await disk.readFile(`${walDir}/${name}`)).bytes.readUInt32BE(4)),
  );
}

describe('the WAL format level', () => {
  it('is raised before the first v3 entry, and stays raised', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const first = await openStorage(disk);
    await save(first.storage, [[setEntry(1, 'a', 'x')]], makeHardState(1, 1));
    expect(await readSegmentFormats(disk)).toEqual([1]);

    await save(first.storage, [[setEntry(2, 'a', 'y'), v3Entry(3)]], makeHardState(1, 3));
    await first.storage.close();

    expect(await readSegmentFormats(disk)).toEqual([1, 2]);
    const crashedDisk = disk.crash({ kind: 'power' });
    expect(await crashedDisk.list(dataDirOptions(disk).dataDir)).toContain(versionMarkerName);
    const second = await openStorage(disk);
    expect(second.recovered.entries.map(({ index }) => index)).toEqual([1, 2, 3]);
    await save(second.storage, [[v3Entry(4)]], makeHardState(1, 4));
    expect(await readSegmentFormats(disk)).toEqual([1, 2]);
  });

  it('is raised after a restart, regardless of how many records the log has', async () => {
    const { disk, storage } = await openNewStorage();
    for (const i of [1, 2, 3, 4])
      await save(storage, [[setEntry(i, 'a', 'x')]], makeHardState(1, i));
    await storage.close();
    const reopened = await openStorage(disk);

    await save(reopened.storage, [[v3Entry(5)]], makeHardState(1, 5));

    expect(await readSegmentFormats(disk)).toEqual([1, 2]);
  });

  it('is raised with syncs that the storage reports, so that a slow disk blocks the Raft loop', async () => {
    const { disk, storage } = await openNewStorage();
    const syncs: string[] = [];
    disk.intercept = ({ kind, path }) => {
      // The log end marker is synced in the background.
      if (path === '/data/member') return;
      if (storage.isSyncing() && kind.startsWith('sync')) syncs.push(kind);
    };

    await save(storage, [[v3Entry(1)]], makeHardState(1));

    // The version marker, the new segment's header and name, and the entry.
    expect(syncs).toEqual(['syncDirectory', 'sync', 'syncDirectory', 'sync']);
    expect(storage.stats.fsyncs).toBe(4);
  });

  it('is raised before a snapshot with v3 data is installed', async () => {
    const { disk, storage } = await openNewStorage();
    const applier = new Applier(noopListener, { v3: new Counter() });
    applier.apply(v3Entry(1));
    const meta = { index: 1, term: 1, voters: ['a1'] };
    const writer = await storage.createSnapshot(meta);
    for (const chunk of takeSnapshot(applier)) await writer.write(chunk);
    await writer.finish();
    expect(await readSegmentFormats(disk)).toEqual([1]);

    await storage.save({ runs: [], hardState: makeHardState(1, 1), installed: meta });

    expect(await readSegmentFormats(disk)).toEqual([1, 2]);
    expect((await openStorage(disk)).recovered.snapshot?.meta).toEqual(meta);
  });

  it('stays at 1 when a snapshot without v3 data is installed', async () => {
    const { disk, storage } = await openNewStorage();

    await installSnapshot(storage, { index: 1, term: 1 }, 'state');

    expect(await readSegmentFormats(disk)).toEqual([1]);
  });

  it('is raised again before the first learner is added', async () => {
    const { disk, storage } = await openNewStorage();
    const change = { kind: 'addLearner', node: 'b2', context: new Uint8Array(0) } as const;
    const learner = {
      ...v3Entry(2),
      kind: 'membership',
      data: new Uint8Array(0),
      change,
    } as const;
    await save(storage, [[v3Entry(1)]], makeHardState(1, 1));

    await save(storage, [[learner]], makeHardState(1, 2));
    await storage.close();

    expect(await readSegmentFormats(disk)).toEqual([1, 2, 3]);
    expect((await openStorage(disk)).recovered.entries.at(-1)?.change).toMatchObject({
      node: 'b2',
    });
  });

  it('is raised before a snapshot with learners is installed', async () => {
    const { disk, storage } = await openNewStorage();
    const meta = { index: 1, term: 1, voters: ['a1'], learners: ['b2'] };
    const writer = await storage.createSnapshot(meta);
    await writer.write(Buffer.from('state'));
    await writer.finish();

    await storage.save({ runs: [], hardState: makeHardState(1, 1), installed: meta });

    expect(await readSegmentFormats(disk)).toEqual([1, 3]);
    expect((await openStorage(disk)).recovered.snapshot?.meta).toEqual(meta);
  });
});

it('supports only WAL format 1 without the v3 API, and all formats with it', () => {
  expect([supportedFormatLevel(undefined), supportedFormatLevel({})]).toEqual([1, 3]);
});
