// Crashes the machine at each disk operation of a scripted run. Recovery must return all
// acknowledged writes and nothing that was never written, and the member must be able to continue.
// The script creates a member, saves batches, overwrites conflicting entries, starts new segments,
// takes snapshots and purges old files, installs a snapshot from the leader, and shuts down
// cleanly.
import { seededPrng } from '@corral/kit';
import type { HardState } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import type { RecoveredState } from '../../src/disk/storage.js';
import { entries, entry, makeHardState, formatEntries } from '../support/disk/entries.js';
import { MachineStoppedError, MemoryDisk } from '../support/disk/memory-disk.js';
import type { CrashKind } from '../support/disk/memory-disk.js';
import {
  createStorage,
  openStorage,
  save,
  saveSnapshot,
  snapshotText,
} from '../support/disk/storage-helpers.js';

const lowRetention = { maxWals: 1, maxSnapshots: 2 };
const longValue = 'x'.repeat(700);

/**
 * The expected state after one step of the script. Recovery may return it once the step has
 * started, and must not return an older one once the step is acknowledged.
 */
type Step = {
  readonly log: readonly string[];
  readonly hardState: HardState;
  readonly snapshot: string | undefined;
};

type Run = { readonly requested: Step[]; acknowledged: number };

/** Runs the script, recording each step when it is requested and when it is acknowledged. */
async function runScript(disk: MemoryDisk, run: Run): Promise<void> {
  const log: string[] = formatEntries(entries(1, 3, 1));
  let hardState = makeHardState(1, 3);
  let snapshotContent: string | undefined;
  const step = async (updateExpected: () => void, perform: () => Promise<void>): Promise<void> => {
    updateExpected();
    run.requested.push({ log: [...log], hardState, snapshot: snapshotContent });
    await perform();
    run.acknowledged = run.requested.length;
  };
  await step(
    () => undefined,
    () => createStorage(disk, { entries: entries(1, 3, 1), hardState }, lowRetention),
  );
  const { storage } = await openStorage(disk, lowRetention);
  const append = (first: number, last: number, term: number, fill = ''): Promise<void> => {
    const batch = entries(first, last, term).map((original) =>
      fill === '' ? original : entry(original.index, term, fill),
    );
    return step(
      () => {
        log.splice(first - 1, Infinity, ...formatEntries(batch));
        hardState = makeHardState(term, hardState.commit, term > 1 ? 'b2' : undefined);
      },
      () => save(storage, [batch], hardState),
    );
  };
  await append(4, 6, 1);
  await append(5, 5, 2);
  await append(6, 8, 2, longValue);
  await append(9, 11, 2, longValue);
  await step(
    () => (hardState = makeHardState(3, 11, 'a1')),
    () => save(storage, [], hardState),
  );
  await step(
    () => (snapshotContent = 'local'),
    () => saveSnapshot(storage, { index: 6, term: 2 }, 'local'),
  );
  await append(12, 14, 3, longValue);
  await step(
    () => (snapshotContent = 'local again'),
    () => saveSnapshot(storage, { index: 13, term: 3 }, 'local again'),
  );
  const meta = { index: 40, term: 4, voters: ['a1', 'b2'] };
  const snapshotWriter = await storage.createSnapshot(meta);
  await snapshotWriter.write(Buffer.from('of the leader'));
  await snapshotWriter.finish();
  await step(
    () => {
      snapshotContent = 'of the leader';
      log.splice(0, Infinity, ...Array<string>(40).fill('covered'));
      hardState = makeHardState(4, 40);
    },
    () => storage.save({ runs: [], hardState, installed: meta }),
  );
  await append(41, 43, 4);
  await storage.close();
}

/** Returns the 1-based numbers of the steps whose state matches `recovered`. */
function findMatchingSteps(recovered: RecoveredState, run: Run): number[] {
  const recoveredLog = formatEntries(recovered.entries);
  const snapshotContent = snapshotText(recovered);
  return run.requested.flatMap((step, i) => {
    const first = (recovered.entries[0]?.index ?? step.log.length + 1) - 1;
    const isSameLog = JSON.stringify(step.log.slice(first)) === JSON.stringify(recoveredLog);
    const { term, vote } = step.hardState;
    const isSameState = recovered.hardState.term === term && recovered.hardState.vote === vote;
    return isSameLog && isSameState && snapshotContent === step.snapshot ? [i + 1] : [];
  });
}

async function countOperations(): Promise<number> {
  const disk = new MemoryDisk();
  await runScript(disk, { requested: [], acknowledged: 0 });
  return disk.operations.length;
}

/** Runs the script until the disk stops at `operation`, and returns the progress so far. */
async function runUntilCrash(operation: number): Promise<{ disk: MemoryDisk; run: Run }> {
  const disk = new MemoryDisk();
  const run: Run = { requested: [], acknowledged: 0 };
  disk.stopAt(operation);
  await runScript(disk, run).catch((error: unknown) => {
    const cause = error instanceof Error ? (error.cause ?? error) : error;
    const message = String(cause) + String((cause as Error).cause);
    if (!message.includes('stopped at operation')) throw error;
  });
  return { disk, run };
}

async function checkRecovery(disk: MemoryDisk, run: Run, label: string): Promise<void> {
  if (!disk.has('/data/member')) {
    expect(run.acknowledged, `${label}: no member exists, so no step may be acknowledged`).toBe(0);
    return;
  }
  const { recovered, storage } = await openStorage(disk, lowRetention);
  const matchingSteps = findMatchingSteps(recovered, run);
  const latestStep = Math.max(...matchingSteps);
  expect(matchingSteps, `${label}: the recovered state matches a requested step`).not.toEqual([]);
  expect(latestStep, `${label}: all acknowledged steps are recovered`).toBeGreaterThanOrEqual(
    run.acknowledged,
  );

  const nextIndex = (recovered.entries.at(-1)?.index ?? recovered.snapshot?.meta.index ?? 0) + 1;
  await save(storage, [[entry(nextIndex, 9, 'resumed')]], makeHardState(9));
  const reopened = await openStorage(disk.crash({ kind: 'power' }), lowRetention);
  expect(formatEntries(reopened.recovered.entries), label).toEqual([
    ...formatEntries(recovered.entries),
    `${nextIndex}.9 resumed`,
  ]);
}

const crashKinds: readonly (readonly [string, (seed: number) => CrashKind])[] = [
  ['the process is killed', () => ({ kind: 'process' })],
  ['a power failure loses all unsynced writes', () => ({ kind: 'power' })],
  ['a power failure tears writes', (seed) => ({ kind: 'torn', prng: seededPrng(seed) })],
  [
    'a power failure tears writes (other seeds)',
    (seed) => ({ kind: 'torn', prng: seededPrng(seed + 5e5) }),
  ],
];

describe.each(crashKinds)('when %s', (_name, createCrash) => {
  it('recovers all acknowledged writes and continues after a crash at any operation', async () => {
    const operations = await countOperations();
    expect(operations).toBeGreaterThan(80);

    for (let operation = 1; operation <= operations; operation += 1) {
      const { disk, run } = await runUntilCrash(operation);
      await checkRecovery(disk.crash(createCrash(operation)), run, `stopped at ${operation}`);
    }
  });

  it('recovers all acknowledged writes after a second crash during recovery', async () => {
    const operations = await countOperations();

    for (let operation = 30; operation <= operations; operation += 7) {
      const { disk, run } = await runUntilCrash(operation);
      const crashedDisk = disk.crash(createCrash(operation));
      if (!crashedDisk.has('/data/member')) continue;
      for (let recoveryOperation = 1; recoveryOperation < 40; recoveryOperation += 1) {
        const recoveringDisk = crashedDisk.crash({ kind: 'process' });
        recoveringDisk.stopAt(recoveryOperation);
        const openResult = await openStorage(recoveringDisk, lowRetention).catch(
          (error: unknown) => error,
        );
        const crashedAgain = recoveringDisk.crash(createCrash(operation * 100 + recoveryOperation));
        await checkRecovery(
          crashedAgain,
          run,
          `stopped at ${operation}, then at ${recoveryOperation}`,
        );
        if (!(openResult instanceof Error)) break;
      }
    }
  });
});

it('fails every operation once the simulated machine has stopped', () => {
  const disk = new MemoryDisk();
  disk.stopAt(1);

  expect(() => disk.intercept({ kind: 'sync', path: '/' })).toThrow(MachineStoppedError);
});
