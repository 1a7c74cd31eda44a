// Tests how each kind of test result affects the verdict and the reports of a complete fault
// search.
import { describe, expect, it } from 'vitest';
import { getVerdict, renderFindings, toReportObject, withAccepted } from '../../src/index.js';
import { parseRun, renderJunit, renderPage } from '../support/runs.js';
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

describe('an injected error that the application passes on to the test', () => {
  it('is reported as propagated after a single run, and counts as neither a bug nor a success', async () => {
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
    'is reported as a bug with the options %j',
    async (options) => {
      const { result } = await searchSuite({ a: propagating('Put a') }, options);

      expect(getVerdict(result)).toBe('broken');
    },
  );

  it('is still not reported as a bug when the application retries in all other tests', async () => {
    const retrying = createTests('b c d', (key) => ({ fault }) => ({
      requests: `Put ${key}\n`.repeat(fault ? 2 : 1),
    }));

    const { result } = await searchSuite({ a: propagating('Put a'), ...retrying });

    const { findings, passedUp: propagated, survived } = result;
    expect([findings, propagated.length, survived.length]).toEqual([[], 1, 3]);
  });
});

it('does not report success while a run needs a manual review, unless the user has accepted that run', async () => {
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

describe('a bug that a fault search finds', () => {
  it('is shown with its test, failed assertion and matching rule in every report format', async () => {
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

  it('still names the matching rule when the fault was selected with --only', async () => {
    const only = [{ name: 'Txn lock', count: 1, kind: 'answer-lost' } as const];

    const { result } = await searchSuite({ buggyLock }, { only });

    expect(result.findings).toMatchObject([{ ranking: { evidence: 'own-write' } }]);
  });

  it('keeps the rule that matched the first run when a rerun fails in a different way', async () => {
    const inconsistentTest: SimulatedTest = (context) =>
      (context.runNumber === 6 ? propagating('Txn lock') : buggyLock)(context);

    const { result } = await searchSuite({ inconsistentTest });

    expect(result.findings).toMatchObject([{ ranking: { evidence: 'own-write' } }]);
  });

  it('is confirmed even when the fault fails the test in only half of the runs', async () => {
    let tries = 0;

    const { result } = await searchCommand(
      ({ fault }) => fault !== undefined && (tries += 1) % 2 === 1,
      { cases: [refusePut('a')] },
    );

    expect(getVerdict(result)).toBe('broken');
  });

  it('is still confirmed when the test fails once without a fault', async () => {
    // Run 11 has no fault. Corral uses it as a control while it confirms the second fault.
    const { result, runs } = await searchCommand(
      ({ fault, runNumber }) => fault !== undefined || runNumber === 11,
      { cases: [refusePut('a'), refusePut('b')] },
    );

    expect(runs[10]).toBe('command');
    const confirmed = { outcome: { verdict: 'broken', plainFailed: 1 } };
    expect(result.findings).toMatchObject([confirmed, confirmed]);
  });
});

it('counts a fault as injected but without a result when the test skips itself after the fault', async () => {
  const { result, progress } = await searchSuite({
    a: ({ fault }) => ({ requests: 'Put a', result: fault ? { status: 'skipped' } : {} }),
  });

  expect(result).toMatchObject({ skipped: [{}], survived: [], missed: [] });
  expect(getVerdict(result)).toBe('untested');
  expect(progress).toContain('Put a#1=answer-lost, the test skipped itself');
  expect(renderFindings(result, [])).toContain('injected into 1 of 1 test');
});

it('shows the error in every report format when a test fails before the fault is injected', async () => {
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

it('explains that a propagated error is a finding only because of --only', async () => {
  const { result } = await searchSuite({ a: propagating('Put a') }, { only: [refusePut('a')] });

  expect(renderFindings(result, [])).toContain(
    '✗ test-failed: The injected error was propagated to the test. Only --only and --strict report this as a finding.',
  );
});

it('does not claim that a request was not sent if the fault had no effect on it', async () => {
  const unaffected: SimulatedTest = () => ({
    requests: '',
    overrides: { seen: parseRun('Watch a').seen },
  });
  const only = [{ name: 'Watch a', count: 1, kind: 'no-leader' } as const];

  const report = renderFindings((await searchSuite({ unaffected }, { only })).result, []);

  expect(report).toMatch(/^No fault was injected: the request was sent, but the fault did not/);
  expect(report).not.toMatch(/not sent|Requests that were sent/);
});
