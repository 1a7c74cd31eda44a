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
  for (const row of rows.filter(({ short }) => short === true)) {
    const missing = row.missing?.('process');
    if (missing !== undefined)
      console.log(`${row.id}, ${row.fault}, is not tested here: ${missing}`);
    it.runIf(missing === undefined)(`${row.id}: ${row.fault}: ${row.promise}`, async () => {
      const { verdict, reasons, injected } = await runRow(row, { runtime: 'process', seed });

      if (verdict === 'not judged') console.log(`${row.id} not judged: ${reasons.join('; ')}`);
      else expect(reasons).toEqual([]);
      expect(injected).not.toEqual([]);
    });
  }

  it('detects a lost write and a metric that exceeds its limit', async () => {
    const row: Row = {
      ...liar,
      run: async (stage) => {
        // Use a new key for every write, so that no later write hides the loss of an earlier one.
        const load = await stage.load({ keys: 'fresh' });
        const client = await stage.world.client();
        await client.keys.delete(load.directory, { recursive: true });
        await load.progress(20);
        stage.saw('requests failed', 7, '', { most: 5 });
      },
    };

    const { verdict, reasons } = await runRow(row, { runtime: 'process', seed });

    expect(verdict).toBe('broken');
    expect(reasons).toContain('requests failed: 7, expected at most 5');
    expect(reasons).toContainEqual(expect.stringContaining('not linearizable'));
  });

  it('detects a v3 lock that is deleted while a client holds it', async () => {
    const subject = { api: 'v3', store: 'corral' } as const;
    const row: Row = {
      ...liar,
      run: async (stage) => {
        await stage.load();
        const [, locks] = stage.loads;
        await using client = await stage.cluster.etcd3();
        const isTaken = async (): Promise<true | undefined> => {
          const { deleted } = await client.delete({ prefix: `${locks?.directory ?? ''}/locks/` });
          return deleted > 0 || undefined;
        };
        await poll(isTaken, {
          clock: systemClock,
          what: 'a client to hold a lock',
          timeoutMs: 60_000,
        });
      },
    };

    const { reasons } = await runRow(row, { runtime: 'process', subject, seed });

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
    const time = { what: 'no write for', value: 5_000, unit: 'ms', most: 3_000 };
    const count = { what: 'requests failed', value: 2, unit: '', most: 1 };

    expect([1, 2].map((slowdown) => isWithin(onBusyMachine(time, slowdown)))).toEqual([
      false,
      true,
    ]);
    expect(isWithin(onBusyMachine(count, 10))).toBe(false);
  });

  it('runs every cleanup step and fails the scenario if one throws', async () => {
    const undone: string[] = [];
    const row: Row = {
      ...liar,
      cluster: { central: 1 },
      run: (stage) => {
        stage.undo(() => Promise.resolve(undone.push('first')));
        stage.undo(() => Promise.reject(new Error('the disk is busy')));
        return Promise.resolve();
      },
    };

    const { reasons } = await runRow(row, { runtime: 'process', seed });

    expect(undone).toEqual(['first']);
    expect(reasons).toEqual(['cleanup failed: the disk is busy']);
  });
});

const liar: Row = {
  id: 'E99',
  fault: 'none | at all',
  promise: 'all is well',
  run: () => Promise.resolve(),
};

describe('the fault matrix command', () => {
  const ids = (...words: string[]): string[] | undefined => chooseRows(words)?.map((row) => row.id);

  it('selects scenarios by ID or range, and long ones only by exact ID', () => {
    expect(ids('E12')).toEqual(['E12', 'E12b']);
    expect(ids('12b', '7')).toEqual(['E7', 'E12b']);
    expect(ids('E29-E30')).toEqual(['E29']);
    expect(ids('E30', 'million')).toEqual(['E30', 'million']);
    expect(ids('E31')).toBeUndefined();
    expect(new Set(ids()?.map((id) => Number.parseInt(id.slice(1), 10))).size).toBe(29);
  });

  it.each([
    [['E31'], 'no such row: E31. There are: E1 '],
    [['--runtime', 'vm'], '--runtime vm: must be process or docker'],
    [['--api', 'v1'], '--api v1: must be v2 or v3'],
    [['--store', 'redis'], '--store redis: must be corral or etcd'],
    [['--store', 'etcd', '--api', 'v2'], '--store etcd supports only the v3 API'],
    [['--repeat', '0'], '--repeat 0: must be a number above 0'],
    [['-o', 'xml'], '-o xml: must be table or json'],
  ])('rejects the arguments %j with a clear error', (words, text) => {
    const refusal = (): string => {
      try {
        return JSON.stringify(readOptions(words, 1));
      } catch (error) {
        return usageError(error);
      }
    };

    expect(refusal()).toContain(text);
  });

  it('merges the runs of a scenario into one table row and lists the failing seeds', () => {
    const run = (one: number, reasons: readonly string[]): RunResult => ({
      row: liar,
      runtime: 'process',
      seed: one,
      verdict: reasons.length === 0 ? 'held' : 'broken',
      injected: ['kill'],
      figures: [{ what: 'no write for', value: one * 10, unit: 'ms' }],
      notes: [],
      reasons,
      ms: 1,
    });

    const table = renderMarkdown([summarise([run(1, []), run(2, ['it lied'])])], {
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
