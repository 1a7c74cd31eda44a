// Tests what a whole search makes of each category of run.
import { describe, expect, it } from 'vitest';
import { getVerdict, renderFindings, toReportObject, withAccepted } from '../../src/index.js';
import { renderJunit, renderPage } from '../support/runs.js';
import {
  buggyLock,
  createTests,
  injectedError,
  propagating,
  refusePut,
  searchCommand,
  searchSuite,
  surviving,
} from '../support/simulated-search.js';
import type { SimulatedTest } from '../support/simulated-search.js';

describe('a propagated error', () => {
  it('takes one run, and is neither a finding nor survived', async () => {
    const { result, faultedRuns } = await searchSuite({ a: propagating('Put a') });

    expect(faultedRuns).toHaveLength(1);
    expect(toReportObject(result, [])).toMatchObject({
      verdict: 'passed-up',
      survived: [],
      findings: [],
      passedUp: [{ test: 'a' }],
    });
    expect(renderFindings(result, ['tests'])).toMatch(/0 survived, 1 propagated.*add --strict/s);
    expect(renderJunit(result)).toMatch(new RegExp(`<skipped message=".*${injectedError.message}`));
  });

  it.each([{ isStrict: true }, { only: [refusePut('a')] }])(
    'is a finding with %j',
    async (options) => {
      const { result } = await searchSuite({ a: propagating('Put a') }, options);

      expect(getVerdict(result)).toBe('broken');
    },
  );

  it('is no finding just because the application survives all other faults', async () => {
    const retrying = createTests('b c d', (key) => ({ fault }) => ({
      requests: `Put ${key}\n`.repeat(fault ? 2 : 1),
    }));

    const { result } = await searchSuite({ a: propagating('Put a'), ...retrying });

    expect([result.findings, result.passedUp.length, result.survived.length]).toEqual([[], 1, 3]);
  });
});

it('withholds the verdict until a run to review is accepted', async () => {
  const odd: SimulatedTest = ({ fault }) => ({
    requests: 'Put b',
    failure: fault && { message: 'odd' },
  });
  const check = () => ({ category: 'to-review', message: '' }) as const;
  const selection = { rules: [{ name: 'unexplained', check }] };

  const { result } = await searchSuite({ odd }, { selection });

  expect([getVerdict(result), getVerdict(withAccepted(result))]).toEqual(['untested', 'survived']);
  const command = "corral try --test odd --only 'Put b#1=answer-lost' -- tests";
  expect(renderFindings(result, ['tests'])).toContain(command);
  expect(toReportObject(result, ['tests'])).toMatchObject({
    toReview: [{ evidence: 'unexplained', again: command }],
  });
  expect(renderJunit(result)).toMatch(/<error message="To review.*odd/);
  expect(renderPage(result)).toMatch(/To review.*odd: Put b#1=answer-lost/s);
});

describe('a finding', () => {
  it('has its test, assertion and rule in every format', async () => {
    const { result } = await searchSuite({ a: propagating('Put a'), locking: buggyLock });

    for (const report of [renderFindings(result, []), renderJunit(result), renderPage(result)]) {
      for (const part of ['locking', 'no lock', 'lock.js:7', 'mistook its own write'])
        expect(report).toContain(part);
    }
    const assertion = { message: 'no lock', file: 'lock.js', line: 7 };
    expect(toReportObject(result, [])).toMatchObject({
      findings: [{ test: 'locking', evidence: 'own-write', failed: 3, assertion }],
    });
  });

  it('names its rule with --only, too', async () => {
    const only = [{ name: 'Txn lock', count: 1, kind: 'answer-lost' } as const];

    const { result } = await searchSuite({ buggyLock }, { only });

    expect(result.findings).toMatchObject([{ ranking: { evidence: 'own-write' } }]);
  });

  it('keeps the rule of its first run if a repetition propagates the error', async () => {
    const wavering: SimulatedTest = (context) =>
      (context.runNumber === 6 ? propagating('Txn lock') : buggyLock)(context);

    const { result } = await searchSuite({ wavering });

    expect(result.findings).toMatchObject([{ ranking: { evidence: 'own-write' } }]);
  });

  it('is confirmed if its fault fails the test in every second run', async () => {
    let tries = 0;

    const { result } = await searchCommand(
      ({ fault }) => fault !== undefined && (tries += 1) % 2 === 1,
      { cases: [refusePut('a')] },
    );

    expect(getVerdict(result)).toBe('broken');
  });

  it('is confirmed again after the test has failed once without a fault', async () => {
    // Run 11 is the control run of the second fault.
    const { result, runs } = await searchCommand(
      ({ fault, runNumber }) => fault !== undefined || runNumber === 11,
      { cases: [refusePut('a'), refusePut('b')] },
    );

    expect(runs[10]).toBe('command');
    const confirmed = { outcome: { verdict: 'broken', plainFailed: 1 } };
    expect(result.findings).toMatchObject([confirmed, confirmed]);
  });
});

it('reports a test that skips itself after its fault as faulted, but without a result', async () => {
  const { result, progress } = await searchSuite({
    a: ({ fault }) => ({ requests: 'Put a', result: fault ? { status: 'skipped' } : {} }),
  });

  expect(result).toMatchObject({ skipped: [{}], survived: [], missed: [] });
  expect(getVerdict(result)).toBe('untested');
  expect(progress).toContain('Put a#1=answer-lost, the test skipped itself');
  expect(renderFindings(result, [])).toContain('injected into 1 of 1 test');
});

it('shows in every format why a test failed before its fault', async () => {
  const { result } = await searchSuite({
    a: (context) =>
      context.fault
        ? { requests: '', failure: { message: 'address already in use' } }
        : surviving('Put a')(context),
  });

  expect([getVerdict(result), result.coverage?.faulted]).toEqual(['untested', 0]);
  const json = JSON.stringify(toReportObject(result, []));
  for (const report of [renderFindings(result, []), json, renderJunit(result), renderPage(result)])
    expect(report).toContain('the test failed before the fault: address already in use');
});
