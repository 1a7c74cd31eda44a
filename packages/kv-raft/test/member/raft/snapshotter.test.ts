// Tests when a member takes a snapshot, and how it then compacts its log.
import { RecordingLog } from '@corral/kit/testing';
import type { SnapshotMeta } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { NoSpaceError } from '../../../src/disk/errors.js';
import { catchUpBytesMax } from '../../../src/disk/storage.js';
import { MemberMetrics } from '../../../src/member/common/member-metrics.js';
import { Snapshotter, isSnapshotDue } from '../../../src/member/raft/snapshotter.js';
import { runEventLoop } from '../../support/test-cluster.js';

const MiB = 1024 * 1024;

it.each([
  [
    'snapshots a small state after enough entries',
    { entries: 11, bytes: 100, lastBytes: MiB },
    true,
  ],
  [
    'does not snapshot before enough entries',
    { entries: 10, bytes: 60 * MiB, lastBytes: MiB },
    false,
  ],
  [
    'does not snapshot a large state if the new entries are comparatively small',
    { entries: 11, bytes: 20 * MiB, lastBytes: 100 * MiB },
    false,
  ],
  [
    'snapshots a large state once the new entries exceed half its size',
    { entries: 11, bytes: 51 * MiB, lastBytes: 100 * MiB },
    true,
  ],
  [
    'snapshots a large state after many small entries',
    { entries: 600_000, bytes: MiB, lastBytes: 100 * MiB },
    true,
  ],
  ['snapshots after a few large entries', { entries: 1, bytes: 65 * MiB, lastBytes: MiB }, true],
  [
    'does not snapshot if large entries are below half the state size',
    { entries: 1, bytes: 65 * MiB, lastBytes: 140 * MiB },
    false,
  ],
  [
    'snapshots if large entries exceed half the state size',
    { entries: 1, bytes: 71 * MiB, lastBytes: 140 * MiB },
    true,
  ],
  // Boundary values.
  [
    'does not snapshot at exactly 64 MiB of entry data',
    { entries: 0, bytes: 64 * MiB, lastBytes: 127 * MiB },
    false,
  ],
  [
    'snapshots at one byte over 64 MiB of entry data',
    { entries: 0, bytes: 64 * MiB + 1, lastBytes: 127 * MiB },
    true,
  ],
  [
    'does not snapshot at exactly 64 MiB including overhead',
    { entries: 1, bytes: 64 * MiB - 200, lastBytes: 0 },
    false,
  ],
  [
    'snapshots at one byte over 64 MiB including overhead',
    { entries: 1, bytes: 64 * MiB - 199, lastBytes: 0 },
    true,
  ],
  [
    'does not snapshot when the log is exactly as large as the state',
    { entries: 300_000, bytes: 40 * MiB, lastBytes: 40 * MiB + 6e7 },
    false,
  ],
  [
    'snapshots when the log is one byte larger than the state',
    { entries: 300_000, bytes: 40 * MiB + 1, lastBytes: 40 * MiB + 6e7 },
    true,
  ],
])('%s', (_label, applied, expected) => {
  expect(isSnapshotDue(applied, 10)).toBe(expected);
});

/** Runs a `Snapshotter` on fakes that record their calls in `lines`. A snapshot is due every three entries. */
class Fixture {
  readonly lines: string[] = [];
  readonly log = new RecordingLog();
  stateBytes = 100;
  readonly chunkSizes: number[] = [];
  #now = 0;
  readonly applier = {
    appliedIndex: 0,
    appliedBytes: 0,
    isBusy: false,
    beginSnapshot: () => {
      let remainingBytes = this.stateBytes;
      return {
        next: (max: number) => {
          this.#now += 5;
          const chunk = Buffer.alloc(Math.min(remainingBytes, max));
          remainingBytes -= chunk.length;
          return chunk.length === 0 ? undefined : chunk;
        },
        cancel: () => void this.lines.push('cancel'),
      };
    },
    snapshotMeta: { index: 0, term: 1, voters: ['a1'] },
  };
  /** Awaited when each chunk is written. May throw. */
  beforeChunk: () => Promise<void> | void = () => undefined;
  beforeCreate: () => void = () => undefined;
  readonly clock = { now: () => this.#now };
  readonly metrics = new MemberMetrics();
  readonly snapshotter: Snapshotter;

  constructor(lastSnapshot = { index: 0, bytes: 0 }) {
    const record = (line: string): Promise<void> => {
      this.lines.push(line);
      return Promise.resolve();
    };
    const create = async ({ index }: SnapshotMeta) => {
      await record(`create ${index}`);
      this.beforeCreate();
      return {
        write: async ({ length }: Uint8Array) => {
          this.chunkSizes.push(length);
          await this.beforeChunk();
        },
        finish: () => record('finish'),
        abandon: () => record('abandon'),
      };
    };
    this.applier.appliedIndex = lastSnapshot.index;
    const options = {
      applier: this.applier,
      storage: { createSnapshot: create, commitSnapshot: () => record('commit') },
      clock: this.clock,
      logger: this.log,
      metrics: this.metrics,
      snapshotCount: 2,
      keptEntries: 1,
      core: {
        tailStart: (index: number, entries: number, bytes: number) =>
          bytes === catchUpBytesMax ? index - entries : 0,
        compact: ({ index }: SnapshotMeta, from: number) =>
          void record(`compact ${index} from ${from}`),
      },
      onFailure: (error: unknown) => void record(`failed: ${(error as Error).message}`),
    };
    this.snapshotter = new Snapshotter(options, lastSnapshot);
  }

  /** Applies `count` entries, calling `maybeStart` after each. Returns the recorded calls. */
  async apply(count: number, bytes = 10): Promise<string[]> {
    for (let i = 0; i < count; i += 1) {
      this.applier.appliedIndex += 1;
      this.applier.appliedBytes += bytes;
      this.applier.snapshotMeta = {
        ...this.applier.snapshotMeta,
        index: this.applier.appliedIndex,
      };
      this.snapshotter.maybeStart();
    }
    await runEventLoop(3);
    return this.lines.splice(0);
  }
}

const completeSnapshot = (index: number): string[] => [
  `create ${index}`,
  'finish',
  'commit',
  `compact ${index} from ${index - 1}`,
];

describe('Snapshotter', () => {
  it('takes a snapshot after enough entries, and compacts the log once it is durable', async () => {
    const fixture = new Fixture();

    expect(await fixture.apply(2)).toEqual([]);
    expect(await fixture.apply(1)).toEqual(completeSnapshot(3));
    expect(await fixture.apply(2)).toEqual([]);
    expect(await fixture.apply(1)).toEqual(completeSnapshot(6));
    expect(fixture.log.lines.map(({ message }) => message)).toEqual(
      Array(2).fill('saved snapshot'),
    );
    // Expect two snapshots and 20 ms in total. Each calls the fake `next` twice (its only chunk,
    // then the end), at 5 ms per call.
    const metricLines = fixture.metrics.snapshotMaking.render().slice(-2);
    expect(metricLines.map((line) => line.split(' ')[1])).toEqual(['0.02', '2']);
  });

  it('writes one snapshot at a time, in 128 KiB chunks', async () => {
    const fixture = new Fixture();
    fixture.stateBytes = 300 * 1024;
    let resume = (): void => undefined;
    fixture.beforeChunk = () => new Promise((resolve) => (resume = resolve));
    fixture.applier.isBusy = true;
    const whileBusy = await fixture.apply(3);
    fixture.applier.isBusy = false;

    const afterStart = await fixture.apply(9);
    fixture.beforeChunk = () => undefined;
    resume();
    await runEventLoop(3);

    expect([whileBusy, afterStart]).toEqual([[], ['create 4']]);
    expect(fixture.lines.splice(0)).toEqual(completeSnapshot(4).slice(1));
    expect(fixture.chunkSizes).toEqual([128 * 1024, 128 * 1024, 44 * 1024]);
    expect(await fixture.apply(1)).toEqual(completeSnapshot(13));
  });

  it.each<readonly [string, (bytes: number) => Fixture | Promise<Fixture>]>([
    ['a recovered snapshot', (bytes) => new Fixture({ index: 3, bytes })],
    [
      'a snapshot from the leader',
      (bytes) => {
        const fixture = new Fixture();
        fixture.applier.appliedIndex = 50;
        fixture.snapshotter.onInstalled(50, bytes);
        return fixture;
      },
    ],
    [
      'a local snapshot',
      async (bytes) => {
        const fixture = new Fixture();
        fixture.stateBytes = bytes;
        await fixture.apply(3);
        return fixture;
      },
    ],
  ])(
    'ignores snapshotCount for small entries if %s exceeded 4 MiB',
    async (_label, createFixture) => {
      const small = await createFixture(4 * MiB);
      const large = await createFixture(4 * MiB + 1);
      const lastIndex = small.applier.appliedIndex;

      expect(await small.apply(2)).toEqual([]);
      expect(await small.apply(1)).toEqual(completeSnapshot(lastIndex + 3));
      expect(await large.apply(3)).toEqual([]);
    },
  );

  it('snapshots a large state each time the new entries exceed half its size', async () => {
    const bytes = 10 * MiB;
    const fixture = new Fixture({ index: 3, bytes });
    fixture.stateBytes = bytes;

    for (const lastIndex of [7, 12]) {
      expect(await fixture.apply(lastIndex === 7 ? 3 : 4, 0)).toEqual([]);
      fixture.applier.appliedBytes += bytes / 2;
      fixture.snapshotter.maybeStart();
      expect(await fixture.apply(0)).toEqual([]);
      expect(await fixture.apply(1, 1)).toEqual(completeSnapshot(lastIndex));
    }
  });

  it('discards its snapshot if one from the leader was installed in the meantime', async () => {
    const fixture = new Fixture();
    fixture.beforeChunk = () => fixture.snapshotter.onInstalled(3, 1_000);

    expect(await fixture.apply(3)).toEqual(['create 3', 'finish']);
  });

  it('abandons a running snapshot before close() resolves', async () => {
    const fixture = new Fixture();
    let resume = (): void => undefined;
    fixture.beforeChunk = () => new Promise((resolve) => (resume = resolve));
    fixture.stateBytes = 300 * 1024;
    await fixture.apply(3);

    const closed = fixture.snapshotter.close().then(() => fixture.lines.push('closed'));
    await runEventLoop(2);
    const before = [...fixture.lines];
    resume();
    await closed;

    expect(before).toEqual([]);
    expect(fixture.lines.splice(0)).toEqual(['cancel', 'abandon', 'closed']);
    expect(await fixture.apply(9)).toEqual([]);
  });

  it.each(['beforeCreate', 'beforeChunk'] as const)(
    'keeps the log and retries later if the disk is full (%s)',
    async (hook) => {
      const fixture = new Fixture();
      fixture[hook] = () => {
        throw new NoSpaceError('E_NO_SPACE', 'no space');
      };
      const cleanupCalls = hook === 'beforeChunk' ? ['cancel', 'abandon'] : ['cancel'];

      expect(await fixture.apply(3)).toEqual(['create 3', ...cleanupCalls]);
      expect(fixture.log.lines.at(-1)?.message).toContain('no space for a snapshot');
      fixture[hook] = () => undefined;
      expect(await fixture.apply(2)).toEqual([]);
      expect(await fixture.apply(1)).toEqual(completeSnapshot(6));
    },
  );

  it('treats an I/O error as fatal', async () => {
    const fixture = new Fixture();
    fixture.beforeChunk = () => {
      throw new Error('EIO');
    };

    expect(await fixture.apply(3)).toEqual(['create 3', 'cancel', 'abandon', 'failed: EIO']);
    expect(fixture.log.lines).toEqual([]);
  });
});
