// Runs the short scenarios of the fault matrix (`npm run matrix` runs all of them), and tests that
// the matrix detects violations.
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { longestGapMs } from '../../tools/matrix/scenarios/latency.js';
import { parseOptions, formatUsageError } from '../../tools/matrix/options.js';
import type { Scenario } from '../../tools/matrix/scenarios/scenario.js';
import { selectScenarios, allScenarios } from '../../tools/matrix/scenarios/all.js';
import { runScenario } from '../../tools/matrix/runner/runner.js';
import type { RunResult } from '../../tools/matrix/runner/runner.js';
import { summarize } from '../../tools/matrix/runner/summary.js';
import { renderMarkdown } from '../../tools/matrix/runner/table.js';
import { isWithinLimits, scaleTimeLimit } from '../../tools/matrix/harness/metric.js';

const seed = 1;

describe('the fault matrix', () => {
  for (const scenario of allScenarios.filter(({ isShort }) => isShort === true)) {
    const skipReason = scenario.skipReason?.('process');
    if (skipReason !== undefined)
      console.log(`${scenario.id}, ${scenario.fault}, is not tested here: ${skipReason}`);
    it.runIf(skipReason === undefined)(
      `${scenario.id}: ${scenario.fault}: ${scenario.guarantee}`,
      async () => {
        const { verdict, violations, injected } = await runScenario(scenario, {
          runtime: 'process',
          seed,
        });

        if (verdict === 'not judged')
          console.log(`${scenario.id} not judged: ${violations.join('; ')}`);
        else expect(violations).toEqual([]);
        expect(injected).not.toEqual([]);
      },
    );
  }

  it('detects a lost write and a metric that exceeds its limit', async () => {
    const scenario: Scenario = {
      ...stubScenario,
      run: async (context) => {
        // Use a new key for every write, so that no later write hides the loss of an earlier one.
        const workload = await context.startWorkload({ keys: 'fresh' });
        const client = await context.createClient();
        await client.keys.delete(workload.directory, { recursive: true });
        await workload.progress(20);
        context.recordMetric('requests failed', 7, '', { max: 5 });
      },
    };

    const { verdict, violations } = await runScenario(scenario, { runtime: 'process', seed });

    expect(verdict).toBe('broken');
    expect(violations).toContain('requests failed: 7, expected at most 5');
    expect(violations).toContainEqual(expect.stringContaining('not linearizable'));
  });

  it('detects a v3 lock that is deleted while a client holds it', async () => {
    const target = { api: 'v3', store: 'corral' } as const;
    const scenario: Scenario = {
      ...stubScenario,
      run: async (context) => {
        await context.startWorkload();
        const [, lockWorkload] = context.workloads;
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

    const { violations } = await runScenario(scenario, { runtime: 'process', target, seed });

    expect(violations).toHaveLength(1);
    expect(violations[0]).toMatch(/locks\/\d: client \d+ lost its lease \d+ ms after a renewal/);
  });
});

describe('measurements and cleanup of a matrix scenario', () => {
  it('counts an ongoing gap between writes up to the end of the interval', () => {
    const now = systemClock.now();
    const history = { operations: [], marks: [] };

    expect(longestGapMs(history, { from: now - 5_000 })).toBeGreaterThanOrEqual(5_000);
    expect(longestGapMs(history, { from: now - 5_000, to: now - 4_000 })).toBe(1_000);
  });

  it('scales limits on durations on a busy host, but not limits on counts', () => {
    const durationMetric = { name: 'no write for', value: 5_000, unit: 'ms', max: 3_000 };
    const countMetric = { name: 'requests failed', value: 2, unit: '', max: 1 };

    expect(
      [1, 2].map((slowdown) => isWithinLimits(scaleTimeLimit(durationMetric, slowdown))),
    ).toEqual([false, true]);
    expect(isWithinLimits(scaleTimeLimit(countMetric, 10))).toBe(false);
  });

  it('runs every cleanup step and fails the scenario if one throws', async () => {
    const cleanedUp: string[] = [];
    const scenario: Scenario = {
      ...stubScenario,
      cluster: { central: 1 },
      run: (context) => {
        context.defer(() => Promise.resolve(cleanedUp.push('first')));
        context.defer(() => Promise.reject(new Error('the disk is busy')));
        return Promise.resolve();
      },
    };

    const { violations } = await runScenario(scenario, { runtime: 'process', seed });

    expect(cleanedUp).toEqual(['first']);
    expect(violations).toEqual(['cleanup failed: the disk is busy']);
  });
});

const stubScenario: Scenario = {
  id: 'E99',
  fault: 'none | at all',
  guarantee: 'all is well',
  run: () => Promise.resolve(),
};

describe('the fault matrix command', () => {
  const selectIds = (...args: string[]): string[] | undefined =>
    selectScenarios(args)?.map((scenario) => scenario.id);

  it('selects scenarios by ID or range, but selects an opt-in scenario only by its exact ID', () => {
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
        return JSON.stringify(parseOptions(args, 1));
      } catch (error) {
        return formatUsageError(error);
      }
    };

    expect(parseOrFormatError()).toContain(expectedError);
  });

  it('merges repeated runs into one table row that lists the failing seeds', () => {
    const makeRun = (runSeed: number, reasons: readonly string[]): RunResult => ({
      scenario: stubScenario,
      runtime: 'process',
      seed: runSeed,
      verdict: reasons.length === 0 ? 'held' : 'broken',
      injected: ['kill'],
      metrics: [{ name: 'no write for', value: runSeed * 10, unit: 'ms' }],
      notes: [],
      violations: reasons,
      durationMs: 1,
    });

    const table = renderMarkdown([summarize([makeRun(1, []), makeRun(2, ['lost a write'])])], {
      runtime: 'process',
      seed: 1,
      host: 'here',
    });

    expect(table).toContain(
      '| E99 | none \\| at all | all is well | lost a write (seed 2); injected: kill (2); ' +
        'no write for 10..20 ms | broken (2 runs) |',
    );
  });
});
