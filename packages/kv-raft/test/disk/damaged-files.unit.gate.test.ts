// Damages each file of a data directory in each way. The member must recover everything, or refuse to
// start and leave the files as they are. The offline reader must come to the same result.
import {
  cpSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { silentLogger } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import { readMember } from '../../src/disk/read-member.js';
import { readRecord } from '../../src/disk/record.js';
import { parseSegmentName, segmentHeaderBytes, segmentName } from '../../src/disk/segment.js';
import type { RecoveredState } from '../../src/disk/storage.js';
import { counterEntry, entries, entry, makeHardState } from '../support/disk/entries.js';
import { MemoryDisk } from '../support/disk/memory-disk.js';
import { lastSegment } from '../support/disk/segments.js';
import {
  createStorage,
  installSnapshot,
  openNewStorage,
  openStorage,
  save,
  saveSnapshot,
  walDir,
} from '../support/disk/storage-helpers.js';
import { checksums } from '../support/etcd-data/etcd-data.js';
import { temporaryDirectory } from '../support/member.js';
import { createTestDir } from '../support/test-dir.js';

const lastIndex = 60;
const hardState = makeHardState(1, lastIndex, 'a1');
let fixtures: Awaited<ReturnType<typeof temporaryDirectory>>;

// The only voter of a cluster, with snapshots of entries 20, 35 and 59. The log up to the second is purged.
beforeAll(async () => {
  fixtures = await temporaryDirectory();
  const dataDir = join(fixtures.path, 'current');
  await createStorage(realDiskFs, {}, { dataDir });
  for (const [first, last] of [
    [1, 30],
    [31, lastIndex],
  ] as const) {
    if (first > 1) cpSync(dataDir, join(fixtures.path, 'older'), { recursive: true });
    const clock = new ManualClock();
    const { storage } = await openStorage(realDiskFs, { dataDir, clock, maxWals: 1 });
    // The reserve is created after a second.
    await clock.advance(1_000);
    for (let index = first; index <= last; index += 1) {
      const next = index === 1 ? counterEntry(1) : entry(index, 1, 'x'.repeat(500));
      await save(storage, [[next]], { ...hardState, commit: index });
      if ([20, 35, 59].includes(index)) await saveSnapshot(storage, { index, term: 1 }, 'state');
    }
    await storage.close();
  }
});
afterAll(() => fixtures[Symbol.asyncDispose]());

const list = (dataDir: string, dir: string, pattern: RegExp): string[] =>
  readdirSync(join(dataDir, dir))
    .filter((name) => pattern.test(name))
    .sort()
    .map((name) => join(dir, name));
const segments = (dataDir: string): string[] => list(dataDir, 'member/wal', /\.wal$/);
const snapshots = (dataDir: string): string[] => list(dataDir, 'member/snap', /\.snap$/);

/** Each returns paths relative to the data directory. */
const targets = {
  'the first segment': (dir) => segments(dir).slice(0, 1),
  'a middle segment': (dir) => segments(dir).slice(-2, -1),
  'the last segment': (dir) => segments(dir).slice(-1),
  'the last two segments': (dir) => segments(dir).slice(-2),
  'the next segment': () => ['member/wal/next.tmp'],
  'wal/': () => ['member/wal'],
  'the newest snapshot': (dir) => snapshots(dir).slice(-1),
  'the older snapshots': (dir) => snapshots(dir).slice(0, -1),
  'all snapshots': snapshots,
  'snap/': () => ['member/snap'],
  'the reserve': () => ['member/reserve'],
  'the log end marker': (dir) => list(dir, 'member', /^log-end-/),
  'the version marker': (dir) => list(dir, '.', /^needs-corral-/),
} satisfies Record<string, (dataDir: string) => string[]>;

const damages = {
  missing: (path) => rmSync(path, { recursive: true }),
  empty(path) {
    const isFile = statSync(path).isFile();
    rmSync(path, { recursive: true });
    if (isFile) writeFileSync(path, '');
    else mkdirSync(path);
  },
  truncated: (path) => truncateSync(path, 100),
  older(path) {
    if (statSync(path).isDirectory()) {
      rmSync(path, { recursive: true });
      cpSync(join(fixtures.path, 'older/member', basename(path)), path, { recursive: true });
    } else if (path.endsWith('.snap')) {
      const older = join(fixtures.path, 'older');
      cpSync(join(older, snapshots(older)[0]!), path);
    } else {
      // A segment as it was when it had one record.
      const bytes = readFileSync(path);
      const end = segmentHeaderBytes + readRecord(bytes, segmentHeaderBytes)!.length;
      writeFileSync(path, bytes.fill(0, end));
    }
  },
} satisfies Record<string, (path: string) => void>;

type Target = keyof typeof targets;
type Damage = keyof typeof damages;

function createDamagedDir(target: Target, damage: Damage): string {
  const dataDir = createTestDir();
  cpSync(join(fixtures.path, 'current'), dataDir, { recursive: true });
  const paths = targets[target](dataDir);
  expect(paths).not.toEqual([]);
  for (const path of paths) damages[damage](join(dataDir, path));
  return dataDir;
}

function expectComplete(state: Omit<RecoveredState, 'identity'>): void {
  const snapshotIndex = state.snapshot?.meta.index ?? 0;
  const indexes = state.entries.map(({ index }) => index).filter((index) => index > snapshotIndex);
  expect(indexes).toEqual(entries(snapshotIndex + 1, lastIndex, 1).map(({ index }) => index));
  expect(state.hardState).toEqual(hardState);
}

const allDamages = ['missing', 'empty', 'truncated', 'older'] as const;
const expand = <Rest extends unknown[]>(rows: [Target, readonly Damage[], ...Rest][]) =>
  rows.flatMap(([target, kinds, ...rest]) => kinds.map((kind) => [target, kind, ...rest] as const));

const harmless = expand([
  ['the first segment', ['missing']],
  ['the next segment', ['missing', 'empty', 'truncated']],
  ['the newest snapshot', allDamages],
  ['the older snapshots', allDamages],
  ['the reserve', ['missing', 'empty', 'truncated']],
  ['the log end marker', ['missing']],
  ['the version marker', ['missing']],
]);
const lostTail = /is damaged: it ends at entry \d+, but .* shows that/;
const fatal = expand<[RegExp]>([
  ['the first segment', ['empty', 'truncated', 'older'], /\.wal is damaged/],
  ['a middle segment', ['missing'], /a segment is missing/],
  ['a middle segment', ['empty', 'truncated', 'older'], /\.wal is damaged/],
  ['the last segment', ['empty', 'truncated'], /\.wal is damaged/],
  ['the last segment', ['missing', 'older'], lostTail],
  ['the last two segments', ['missing'], lostTail],
  ['wal/', ['missing', 'empty'], /contains no log segment/],
  ['wal/', ['older'], lostTail],
  ['all snapshots', allDamages, /no valid snapshot/],
  ['snap/', ['missing', 'empty', 'older'], /no valid snapshot/],
]);

describe.each(['this release', 'a release without the log end marker'])('data of %s', (release) => {
  function prepare(target: Target, damage: Damage): string {
    const dataDir = createDamagedDir(target, damage);
    if (release !== 'this release')
      for (const path of targets['the log end marker'](dataDir)) rmSync(join(dataDir, path));
    return dataDir;
  }

  it.each(harmless)('is recovered with %s %s', async (target, damage) => {
    const dataDir = prepare(target, damage);

    expectComplete(await readMember({ from: { dataDir } }, silentLogger));
    const { recovered, storage } = await openStorage(realDiskFs, { dataDir });
    await storage.close();

    expectComplete(recovered);
  });

  it.each(fatal)('is refused and left unchanged with %s %s', async (target, damage, cause) => {
    const dataDir = prepare(target, damage);
    const before = checksums(dataDir);

    const opening = openStorage(realDiskFs, { dataDir });

    await expect(opening).rejects.toThrow(cause);
    await expect(opening).rejects.toThrow(/add it again.*etcd2 backup --salvage/);
    await expect(readMember({ from: { dataDir } }, silentLogger)).rejects.toThrow(cause);
    expect(checksums(dataDir)).toEqual(before);
  });
});

describe('salvaging', () => {
  const salvage = (dataDir: string) =>
    readMember({ from: { dataDir }, salvage: true }, silentLogger);

  it.each([
    ['the first segment', 'empty', 60],
    ['a middle segment', 'missing', 60],
    ['the last segment', 'missing', 59],
    ['the last segment', 'truncated', 59],
    ['wal/', 'missing', 59],
    ['wal/', 'older', 59],
  ] as const)('with %s %s reaches entry %i', async (target, damage, expected) => {
    const dataDir = createDamagedDir(target, damage);
    const before = checksums(dataDir);

    const { snapshot, entries: log } = await salvage(dataDir);

    expect([snapshot?.meta.index, log.at(-1)?.index ?? 59]).toEqual([59, expected]);
    expect(checksums(dataDir)).toEqual(before);
  });

  it('continues from an older snapshot up to the damage in the log', async () => {
    const dataDir = createDamagedDir('the newest snapshot', 'truncated');
    const path = join(dataDir, targets['a middle segment'](dataDir)[0]!);
    rmSync(path);

    const { snapshot, entries: log } = await salvage(dataDir);

    const { firstIndex } = parseSegmentName(basename(path))!;
    expect([snapshot?.meta.index, log[0]?.index, log.at(-1)?.index]).toEqual([
      35,
      36,
      firstIndex - 1,
    ]);
  });

  it('drops a log that conflicts with the snapshot', async () => {
    const { disk, storage } = await openNewStorage({ entries: entries(1, 9, 1) });
    await installSnapshot(storage, { index: 5, term: 2 }, 'state');
    await storage.close();
    const path = `${walDir}/${await lastSegment(disk)}`;
    const bytes = Buffer.from(disk.bytes(path));
    const end = segmentHeaderBytes + readRecord(bytes, segmentHeaderBytes)!.length;
    disk.overwrite(path, bytes.fill(0, end));

    const options = { from: { dataDir: '/data' }, fs: disk, salvage: true };

    expect(await readMember(options, silentLogger)).toMatchObject({
      hardState: { term: 2 },
      entries: [],
    });
  });

  it('fails without a snapshot and the start of the log', async () => {
    await expect(salvage(createDamagedDir('snap/', 'missing'))).rejects.toThrow(
      'nothing can be salvaged',
    );
  });
});

describe('a log without snapshots', () => {
  /** Lets the marker's update finish, which no write waits for. */
  const finishBackgroundWork = (): Promise<void> => new Promise((done) => setImmediate(done));

  async function createTwoSegments(): Promise<MemoryDisk> {
    const { disk, storage } = await openNewStorage({ hardState: makeHardState(1) });
    for (const index of [1, 2]) await save(storage, [[entry(index, 1, 'x'.repeat(3000))]]);
    await finishBackgroundWork();
    return disk.crash({ kind: 'power' });
  }

  it('is refused without its last segment after a power loss', async () => {
    const disk = await createTwoSegments();
    await disk.remove(`${walDir}/${await lastSegment(disk)}`);

    await expect(openStorage(disk)).rejects.toThrow(/log-end-\S+ shows that segment 1 is missing/);
  });

  it('is refused if only the copy of a torn segment shows that the segment existed', async () => {
    const disk = await createTwoSegments();
    const path = `${walDir}/${await lastSegment(disk)}`;
    await disk.rename(path, `${path}.broken`);
    for (const name of await disk.list('/data/member'))
      if (name.startsWith('log-end-')) await disk.remove(`/data/member/${name}`);

    await expect(openStorage(disk)).rejects.toThrow('.broken shows that segment 1 is missing');
  });

  it("ignores the copy of an earlier member's torn segment in a separate log directory", async () => {
    const disk = new MemoryDisk();
    await disk.makeDirectory('/log');
    await (await disk.open(`/log/${segmentName(5, 100)}.broken`, 'create')).close();
    await createStorage(disk, {}, { walDir: '/log' });

    await expect(openStorage(disk, { walDir: '/log' })).resolves.toHaveProperty('storage');
  });

  it.each([
    ['a term', makeHardState(2), 'killed'],
    ['a vote', makeHardState(1, 0, 'b2'), 'killed'],
    ['any record before a clean shutdown', makeHardState(1), 'closed'],
  ])('is refused if it has lost %s', async (_, lostState, ending) => {
    const { disk, storage } = await openNewStorage({ hardState: makeHardState(1) });
    const path = `${walDir}/${await lastSegment(disk)}`;
    const olderCopy = Buffer.from(disk.bytes(path));
    await save(storage, [], lostState);
    await (ending === 'closed' ? storage.close() : finishBackgroundWork());

    disk.overwrite(path, olderCopy);

    await expect(openStorage(disk)).rejects.toThrow('shows that segment 0 had more records');
  });

  it('is recovered without snap/, and can take snapshots again', async () => {
    const disk = await createTwoSegments();
    await disk.remove('/data/member/snap');

    const { storage } = await openStorage(disk);
    await saveSnapshot(storage, { index: 2, term: 1 }, 'state');

    expect((await openStorage(disk)).recovered.snapshot?.meta.index).toBe(2);
  });

  it.each(['EIO', 'ENOSPC'])('keeps working if the marker fails with %s', async (errno) => {
    const { disk, storage } = await openNewStorage();
    disk.failWith(errno, ({ path }) => path.includes('log-end-'));

    for (const term of [1, 2]) await save(storage, [[entry(term, term)]], makeHardState(term));
    await storage.close();

    expect((await openStorage(disk)).recovered.entries).toHaveLength(2);
  });
});

it('keeps one log end marker across restarts, and replaces a deleted one', async () => {
  const dataDir = createTestDir();
  await createStorage(realDiskFs, {}, { dataDir });
  const markers = (): string[] => targets['the log end marker'](dataDir);

  for (const term of [1, 2, 3]) {
    const { storage } = await openStorage(realDiskFs, { dataDir });
    if (term === 3) renameSync(join(dataDir, markers()[0]!), join(dataDir, 'moved'));
    await save(storage, [], makeHardState(term));
    await storage.close();

    expect(markers()).toHaveLength(1);
  }
});

it.each([
  ['a follower', ['a1', 'b2']],
  ['a member that joins a single voter', ['b2']],
])('starts %s that crashed before it installed the leader’s snapshots', async (_, voters) => {
  const { disk, storage } = await openNewStorage({ entries: entries(1, 2, 1) });
  for (const index of [40, 80])
    await (await storage.createSnapshot({ index, term: 3, voters })).finish();
  const logger = new RecordingLog();

  const { recovered } = await openStorage(disk.crash({ kind: 'power' }), { logger });

  expect(recovered).toMatchObject({ snapshot: undefined, entries: { length: 2 } });
  expect(logger.lines[0]?.message).toContain('a snapshot that is ahead of the log');
});
