// Runs the short scenarios of the fault matrix (`npm run matrix` runs all of them), and tests that
// the matrix detects violations.
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { longestGapMs } from '../../tools/matrix/rows/latency.js';
import { readOptions, usageError } from '../../tools/matrix/options.js';
import type { Row } from '../../tools/matrix/rows/row.js';
import { chooseRows, rows } from '../../tools/matrix/rows/all.js';
import { runRow } from '../../tools/matrix/runs/runner.js';
import type { RunResult } from '../../tools/matrix/runs/runner.js';
import { summarise } from '../../tools/matrix/runs/summary.js';
import { renderMarkdown } from '../../tools/matrix/runs/table.js';
import { isWithin, onBusyMachine } from '../../tools/matrix/stage/figure.js';

const seed = 1;

describe('the fault matrix', () => {
  for (const scenario of rows.filter(({ short }) => short === true)) {
    const skipReason = scenario.missing?.('process');
    if (skipReason !== undefined)
      console.log(`${scenario.id}, ${scenario.fault}, is not tested here: ${skipReason}`);
    it.runIf(skipReason === undefined)(
      `${scenario.id}: ${scenario.fault}: ${scenario.promise}`,
      async () => {
        const { verdict, reasons, injected } = await runRow(scenario, { runtime: 'process', seed });

        if (verdict === 'not judged')
          console.log(`${scenario.id} not judged: ${reasons.join('; ')}`);
        else expect(reasons).toEqual([]);
        expect(injected).not.toEqual([]);
      },
    );
  }

  it('detects a lost write and a metric that exceeds its limit', async () => {
    const scenario: Row = {
      ...stubScenario,
      run: async (context) => {
        // Use a new key for every write, so that no later write hides the loss of an earlier one.
        const workload = await context.load({ keys: 'fresh' });
        const client = await context.world.client();
        await client.keys.delete(workload.directory, { recursive: true });
        await workload.progress(20);
        context.saw('requests failed', 7, '', { most: 5 });
      },
    };

    const { verdict, reasons } = await runRow(scenario, { runtime: 'process', seed });

    expect(verdict).toBe('broken');
    expect(reasons).toContain('requests failed: 7, expected at most 5');
    expect(reasons).toContainEqual(expect.stringContaining('not linearizable'));
  });

  it('detects a v3 lock that is deleted while a client holds it', async () => {
    const target = { api: 'v3', store: 'corral' } as const;
    const scenario: Row = {
      ...stubScenario,
      run: async (context) => {
        await context.load();
        const [, lockWorkload] = context.loads;
        await using client = await context.cluster.etcd3();
        const deleteHeldLock = async (): Promise<true | undefined> => {
          const { deleted } = await client.delete({
            prefix: `${lockWorkload?.directory ?? ''}/locks/`,
          });
          return deleted > 0 || undefined;
        };
        await poll(deleteHeldLock, {
          clock: systemClock,
          what: 'a client to hold a lock',
          timeoutMs: 60_000,
        });
      },
    };

    const { reasons } = await runRow(scenario, { runtime: 'process', subject: target, seed });

    expect(reasons).toHaveLength(1);
    expect(reasons[0]).toMatch(/locks\/\d: client \d+ lost its lease \d+ ms after a renewal/);
  });
});

describe('measurements and cleanup of a matrix scenario', () => {
  it('counts a write gap that is still open at the end of the interval', () => {
    const now = systemClock.now();
    const history = { operations: [], marks: [] };

    expect(longestGapMs(history, { from: now - 5_000 })).toBeGreaterThanOrEqual(5_000);
    expect(longestGapMs(history, { from: now - 5_000, to: now - 4_000 })).toBe(1_000);
  });

  it('relaxes time limits on a busy host, but not count limits', () => {
    const durationMetric = { what: 'no write for', value: 5_000, unit: 'ms', most: 3_000 };
    const countMetric = { what: 'requests failed', value: 2, unit: '', most: 1 };

    expect([1, 2].map((slowdown) => isWithin(onBusyMachine(durationMetric, slowdown)))).toEqual([
      false,
      true,
    ]);
    expect(isWithin(onBusyMachine(countMetric, 10))).toBe(false);
  });

  it('runs every cleanup step and fails the scenario if one throws', async () => {
    const cleanedUp: string[] = [];
    const scenario: Row = {
      ...stubScenario,
      cluster: { central: 1 },
      run: (context) => {
        context.undo(() => Promise.resolve(cleanedUp.push('first')));
        context.undo(() => Promise.reject(new Error('the disk is busy')));
        return Promise.resolve();
      },
    };

    const { reasons } = await runRow(scenario, { runtime: 'process', seed });

    expect(cleanedUp).toEqual(['first']);
    expect(reasons).toEqual(['cleanup failed: the disk is busy']);
  });
});

const stubScenario: Row = {
  id: 'E99',
  fault: 'none | at all',
  promise: 'all is well',
  run: () => Promise.resolve(),
};

describe('the fault matrix command', () => {
  const selectIds = (...args: string[]): string[] | undefined =>
    chooseRows(args)?.map((scenario) => scenario.id);

  it('selects scenarios by ID or range, and long ones only by exact ID', () => {
    expect(selectIds('E12')).toEqual(['E12', 'E12b']);
    expect(selectIds('12b', '7')).toEqual(['E7', 'E12b']);
    expect(selectIds('E29-E30')).toEqual(['E29']);
    expect(selectIds('E30', 'million')).toEqual(['E30', 'million']);
    expect(selectIds('E31')).toBeUndefined();
    expect(new Set(selectIds()?.map((id) => Number.parseInt(id.slice(1), 10))).size).toBe(29);
  });

  it.each([
    [['E31'], 'no such row: E31. There are: E1 '],
    [['--runtime', 'vm'], '--runtime vm: must be process or docker'],
    [['--api', 'v1'], '--api v1: must be v2 or v3'],
    [['--store', 'redis'], '--store redis: must be corral or etcd'],
    [['--store', 'etcd', '--api', 'v2'], '--store etcd supports only the v3 API'],
    [['--repeat', '0'], '--repeat 0: must be a number above 0'],
    [['-o', 'xml'], '-o xml: must be table or json'],
  ])('rejects the arguments %j with a clear error', (args, expectedError) => {
    const parseOrFormatError = (): string => {
      try {
        return JSON.stringify(readOptions(args, 1));
      } catch (error) {
        return usageError(error);
      }
    };

    expect(parseOrFormatError()).toContain(expectedError);
  });

  it('merges the runs of a scenario into one table row and lists the failing seeds', () => {
    const makeRun = (runSeed: number, reasons: readonly string[]): RunResult => ({
      row: stubScenario,
      runtime: 'process',
      seed: runSeed,
      verdict: reasons.length === 0 ? 'held' : 'broken',
      injected: ['kill'],
      figures: [{ what: 'no write for', value: runSeed * 10, unit: 'ms' }],
      notes: [],
      reasons,
      ms: 1,
    });

    const table = renderMarkdown([summarise([makeRun(1, []), makeRun(2, ['it lied'])])], {
      runtime: 'process',
      seed: 1,
      host: 'here',
    });

    expect(table).toContain(
      '| E99 | none \\| at all | all is well | it lied (seed 2); injected: kill (2); ' +
        'no write for 10..20 ms | broken (2 runs) |',
    );
  });
});
