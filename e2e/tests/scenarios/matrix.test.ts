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
      console.log(`${row.id}, ${row.fault}, is not tried here: ${missing}`);
    it.runIf(missing === undefined)(`${row.id}: ${row.fault}: ${row.promise}`, async () => {
      const { verdict, reasons, injected } = await runRow(row, { runtime: 'process', seed });

      if (verdict === 'not judged') console.log(`${row.id} not judged: ${reasons.join('; ')}`);
      else expect(reasons).toEqual([]);
      expect(injected).not.toEqual([]);
    });
  }

  it('finds a write that is lost, and a promise that is broken', async () => {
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
    expect(reasons).toContain('requests failed: 7, promised at most 5');
    expect(reasons).toContainEqual(expect.stringContaining('not linearizable'));
  });

  it('finds a lock that is taken from its holder, with the v3 API', async () => {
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
        await poll(isTaken, { clock: systemClock, what: 'a holder', timeoutMs: 60_000 });
      },
    };

    const { reasons } = await runRow(row, { runtime: 'process', subject, seed });

    expect(reasons).toHaveLength(1);
    expect(reasons[0]).toMatch(/locks\/\d: client \d+ lost its lease \d+ ms after a renewal/);
  });
});

describe('what a row sees', () => {
  it('is a gap that lasts, where no write comes any more', () => {
    const now = systemClock.now();
    const history = { operations: [], marks: [] };

    expect(longestGapMs(history, { from: now - 5_000 })).toBeGreaterThanOrEqual(5_000);
    expect(longestGapMs(history, { from: now - 5_000, to: now - 4_000 })).toBe(1_000);
  });

  it('may take longer where others slow the machine down; nothing else may grow', () => {
    const time = { what: 'no write for', value: 5_000, unit: 'ms', most: 3_000 };
    const count = { what: 'requests failed', value: 2, unit: '', most: 1 };

    expect([1, 2].map((slowdown) => isWithin(onBusyMachine(time, slowdown)))).toEqual([
      false,
      true,
    ]);
    expect(isWithin(onBusyMachine(count, 10))).toBe(false);
  });

  it('is undone to the end, and what cannot be undone breaks the row', async () => {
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
    expect(reasons).toEqual(['not undone: the disk is busy']);
  });
});

const liar: Row = {
  id: 'E99',
  fault: 'none | at all',
  promise: 'all is well',
  run: () => Promise.resolve(),
};

describe('the table of the fault matrix', () => {
  const ids = (...words: string[]): string[] | undefined => chooseRows(words)?.map((row) => row.id);

  it('names rows as people do; long ones only by their own name', () => {
    expect(ids('E12')).toEqual(['E12', 'E12b']);
    expect(ids('12b', '7')).toEqual(['E7', 'E12b']);
    expect(ids('E29-E30')).toEqual(['E29']);
    expect(ids('E30', 'million')).toEqual(['E30', 'million']);
    expect(ids('E31')).toBeUndefined();
    expect(new Set(ids()?.map((id) => Number.parseInt(id.slice(1), 10))).size).toBe(29);
  });

  it.each([
    [['E31'], 'no such row: E31. There are: E1 '],
    [['--runtime', 'vm'], '--runtime vm: it is process or docker'],
    [['--api', 'v1'], '--api v1: it is v2 or v3'],
    [['--store', 'redis'], '--store redis: it is corral or etcd'],
    [['--store', 'etcd', '--api', 'v2'], '--store etcd has the v3 API alone'],
    [['--repeat', '0'], '--repeat 0: it is a number above 0'],
    [['-o', 'xml'], '-o xml: it is table or json'],
  ])('refuses %j in clear words', (words, text) => {
    const refusal = (): string => {
      try {
        return JSON.stringify(readOptions(words, 1));
      } catch (error) {
        return usageError(error);
      }
    };

    expect(refusal()).toContain(text);
  });

  it('puts the runs of a row side by side, with the seeds of those that broke', () => {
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
