// Tests when Corral excludes a test from fault injection, and how it handles flaky tests.
import { describe, expect, it } from 'vitest';
import { getVerdict, renderFindings, withAccepted } from '../../src/index.js';
import { parseRun, renderJunit } from '../support/runs.js';
import {
  buggyLock,
  listExclusions,
  refusePut,
  searchCommand,
  searchSuite,
  surviving,
} from '../support/simulated-search.js';
import type { SimulatedTest } from '../support/simulated-search.js';

const failing: SimulatedTest = () => ({ requests: 'Put a', failure: { message: 'always wrong' } });

it('excludes failing, flaky, retried, skipped and slow tests, and gives the reason for each', async () => {
  const { result } = await searchSuite({
    red: failing,
    flaky: ({ runNumber }) => ({ requests: 'Put b', failure: runNumber === 2 ? {} : undefined }),
    retried: ({ fault }) => ({ requests: 'Put c', result: { isRetried: fault !== undefined } }),
    skipped: () => ({ requests: '', result: { status: 'skipped' } }),
    slow: () => ({ requests: 'Put d', failure: {}, overrides: { isHung: true } }),
    buggyLock,
  });

  expect(listExclusions(result)).toEqual([
    'red fails-alone',
    'flaky flaky',
    'retried retried',
    'skipped skipped',
    'slow too-slow',
  ]);
  expect([getVerdict(result), result.survived]).toEqual(['broken', []]);
  expect(renderFindings(result, [])).toContain(
    'red fails without a fault: it is broken, or depends on other tests (always wrong)\n',
  );
});

it('excludes a test as flaky when it passes at first but later fails without a fault', async () => {
  const late: SimulatedTest = (context) =>
    context.fault || context.runNumber <= 4 ? buggyLock(context) : failing(context);

  const { result } = await searchSuite({ late, b: surviving('Put b') });

  expect([listExclusions(result), result.findings]).toEqual([['late flaky'], []]);
});

it('excludes a test as flaky when it fails three times before the fault is injected', async () => {
  const { result, faultedRuns } = await searchSuite({
    a: ({ fault }) =>
      fault ? { requests: '', failure: {} } : { requests: 'Put a\nPut b\nPut c\nPut d' },
  });

  expect([listExclusions(result), faultedRuns.length]).toEqual([['a flaky'], 3]);
});

it('reports a bug when the test still fails after the test runner has retried it', async () => {
  const retried: SimulatedTest = (context) => ({
    ...buggyLock(context),
    result: { isRetried: context.fault !== undefined },
  });

  expect(getVerdict((await searchSuite({ retried })).result)).toBe('broken');
});

it('gives the verdict "untested" when two of three tests fail even without a fault', async () => {
  const tests = { x: failing, y: failing, a: surviving('Put a\nPut b\nPut c') };

  expect(getVerdict((await searchSuite(tests)).result)).toBe('untested');
});

describe('a test command that fails even without a fault', () => {
  const race = { ...refusePut('a'), kind: 'overtaken' } as const;

  it('is checked only for race conditions if it passes at least once', async () => {
    const { result } = await searchCommand(
      ({ fault, runNumber }) => fault !== undefined || runNumber < 4,
      { cases: [refusePut('a')], races: [race] },
    );

    expect(result.findings).toMatchObject([{ outcome: { failure: race }, alike: [] }]);
    const accepted = withAccepted(result);
    expect(getVerdict(accepted)).toBe('survived');
    expect(renderFindings(accepted, [])).toMatch(/^No new findings: .* 1 accepted fault\n/);
    expect(renderJunit(accepted)).toContain('failures="0"');
  });

  it.each([
    ['twice', []],
    ['5 times', [race]],
  ])(
    'aborts the search after failing %s in a row (race faults available: %j)',
    async (count, races) => {
      await expect(searchCommand(() => true, { races })).rejects.toThrow(`${count} in a row`);
    },
  );
});

it('stops reusing servers once two tests have failed on a reused server', async () => {
  const needsNewServer: SimulatedTest = ({ options }) =>
    options.needsNewServer === true
      ? { requests: 'Put a' }
      : { requests: 'Put a', failure: {}, overrides: { hasReusedServer: true } };

  const { result, runs } = await searchSuite({
    a: needsNewServer,
    b: needsNewServer,
    c: needsNewServer,
  });

  const baselineCounts = ['a', 'b', 'c'].map((id) => runs.filter((run) => run === id).length);
  expect([baselineCounts, result.survived.length]).toEqual([[5, 5, 3], 3]);
});

it('skips the other errors of a request from the test code, but not the outages that start there', async () => {
  const seeded: SimulatedTest = ({ fault }) => {
    const { seen } = parseRun(`Put seed -> taken${fault ? ` !${fault.kind}` : ''}`);
    const caller = { frames: [], isTest: true };
    return {
      requests: 'Put seed',
      overrides: { seen: seen.map((request) => ({ ...request, caller })) },
    };
  };

  const { result, faultedRuns } = await searchSuite(
    { seeded },
    { kinds: ['answer-lost', 'refused', 'no-leader'] },
  );

  expect(faultedRuns).toEqual(['seeded: Put seed#1=answer-lost', 'seeded: Put seed#1=no-leader']);
  expect(getVerdict(result)).toBe('survived');
  expect(renderFindings(result, ['go'])).not.toContain('operator');
});
