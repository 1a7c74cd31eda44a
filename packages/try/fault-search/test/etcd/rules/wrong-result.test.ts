import { describe, expect, it } from 'vitest';
import { wrongResult } from '../../../src/etcd/rules/wrong-result.js';
import {
  categorize,
  checkRule,
  classifyRun,
  injectedError,
  timeout,
  wrongValue,
} from './scenario.js';
import type { Case } from './scenario.js';

describe('the wrong-result rule, which detects a test that fails although the application seemed to recover', () => {
  it('reports a bug when an assertion fails after a successful retry', () => {
    const scenario = {
      baseline: 'Get all below jobs/',
      trace: 'Get all below jobs/ !answer-lost\nGet all below jobs/\n@3000 fail',
      failure: wrongValue,
    };

    expect(classifyRun(scenario)).toEqual({
      verdict: 'finding wrong-result',
      proof: ['Get all below jobs/ (retry)'],
      next: undefined,
    });
  });

  it.each([
    [
      'the test may have ignored an error',
      'Put a !refused\nPut a',
      { 'Put a#1': { errorPath: 'discarded' } },
    ],
    [
      'the test renews its own lease',
      'Put a\nLeaseKeepAlive 1 !renewal-lost\nLeaseKeepAlive 1',
      { 'LeaseGrant#1': { isTest: true } },
    ],
  ] as const)('asks for a review when %s', (_, steps, callers) => {
    const scripts = {
      baseline: 'LeaseGrant\nPut a\nLeaseKeepAlive 1',
      trace: `LeaseGrant\n${steps}\n@3000 fail`,
    };

    expect(classifyRun({ ...scripts, callers, failure: wrongValue }).verdict).toBe(
      'to-review wrong-result',
    );
  });

  it("does not count the lookup of a caller as the test's own waiting", () => {
    const scripts = { baseline: 'Put a', trace: 'Put a !unavailable\n@2100 Put a\n@3300 fail' };
    const callers = { 'Put a#1': { lookupMs: 500 } };

    expect(classifyRun({ ...scripts, callers, failure: wrongValue }).verdict).toBe(
      'expected slow-recovery',
    );
  });

  it('reports no bug when the test fails before the application retries', () => {
    const scenario = {
      baseline: 'Put jobs/a',
      trace: 'Put jobs/a !refused\n@200 fail\n@500 Put jobs/a',
      failure: wrongValue,
    };

    expect(classifyRun(scenario).verdict).toBe('expected slow-recovery');
  });

  it('reports a bug when two clients race and one update is lost, although no request fails', () => {
    const scenario = {
      baseline: 'Get stock/tea\nPut stock/tea = 1\nB: Get stock/tea\nB: Put stock/tea = 2',
      trace: 'Get stock/tea\nPut stock/tea = 1 !overtaken\nB: Get stock/tea\nB: Put stock/tea = 1',
      failure: wrongValue,
    };

    expect(classifyRun(scenario).verdict).toBe('finding wrong-result');
  });

  describe.each([
    {
      fault: 'a closed watch',
      baseline: 'Watch jobs/a\nPut jobs/a\nWatch jobs/a: put jobs/a',
      recovery: '!watch-ended\nWatch jobs/a (from 2)\nWatch jobs/a: put jobs/a',
      briefMs: 500,
    },
    {
      fault: 'an outage',
      baseline: 'Put jobs/a',
      recovery: '!unavailable\n@2100 Put jobs/a',
      briefMs: 2_500,
    },
  ])('when the application has recovered from $fault', ({ baseline, recovery, briefMs }) => {
    const failAt = (ms: number): string =>
      classifyRun({ baseline, trace: `${baseline} ${recovery}\n@${ms} fail`, failure: wrongValue })
        .verdict;

    it('reports a bug when the test fails long after the recovery', () => {
      expect(failAt(5_000)).toBe('finding wrong-result');
    });

    it('reports no bug when the test fails right after the recovery', () => {
      expect(failAt(briefMs)).toBe('expected slow-recovery');
    });
  });

  it('reports no bug when the application loses a race and returns a conflict error', () => {
    const update = 'Get stock/a\nTxn: if stock/a is unchanged: put stock/a';
    const scripts = {
      baseline: `${update}\nB: Put stock/a`,
      trace: `${update} -> condition did not hold !overtaken\nB: Put stock/a`,
    };
    const failure = { kind: 'error', origin: 'application', message: 'ConflictError' } as const;

    expect(classifyRun({ ...scripts, failure }).verdict).toBe('expected fault-effect');
  });

  it('reports no bug when the test fails after a lost LeaseGrant response, which leaves an unused lease behind', () => {
    const scripts = { baseline: 'LeaseGrant', trace: 'LeaseGrant !answer-lost\nLeaseGrant\nfail' };

    expect(classifyRun({ ...scripts, failure: wrongValue }).verdict).toMatch(/^expected /);
  });

  it('reports no bug when the test keeps waiting for a key that has expired', () => {
    const baseline = 'LeaseGrant\nPut cache/a (lease 1)\nGet cache/a';
    const trace = `${baseline} !lease-expired\n@10000 fail`;

    expect(classifyRun({ baseline, trace, failure: wrongValue }).verdict).toBe(
      'expected fault-effect',
    );
  });

  it.each([
    ['finding wrong-result', undefined],
    ['expected wrong-result', wrongValue],
  ])(
    'blames the application for a failure after a slow retry only if the test tolerates a plain delay (verdict: %s)',
    (verdict, failure) => {
      const scenario = {
        baseline: 'Get jobs/a',
        trace: 'Get jobs/a !answer-lost\n@500 Get jobs/a\n@600 fail',
        failure: wrongValue,
      };
      const comparisonRun = { trace: 'Get jobs/a !no-leader', ...(failure && { failure }) };

      expect(classifyRun({ ...scenario, comparisonRun }).verdict).toBe(verdict);
    },
  );

  it('reports a bug when the test fails after the retry of a rejected LeaseGrant', () => {
    const scripts = { baseline: 'LeaseGrant', trace: 'LeaseGrant !refused\nLeaseGrant\nfail' };

    expect(classifyRun({ ...scripts, failure: wrongValue }).verdict).toBe('finding wrong-result');
  });

  it('reports a bug when the test reaches its own deadline long after etcd is available again', () => {
    const trace = 'Get jobs/a !unavailable\n@2100 Get jobs/a\n@12000 exit';
    const failure = { ...wrongValue, message: 'no update: context deadline exceeded' };

    expect(classifyRun({ baseline: 'Get jobs/a', trace, failure }).verdict).toBe(
      'finding wrong-result',
    );
  });

  it('asks for a manual review when the fault kills a process and the test then times out', () => {
    const scripts = { baseline: 'Put jobs/a', trace: 'Put jobs/a !killed-after\n@2000 exit' };

    expect(classifyRun({ ...scripts, failure: timeout }).verdict).toBe('to-review timed-out');
  });

  it('asks for a manual review when a resumed watch delivers an event twice', () => {
    const event = 'Watch jobs: put jobs';
    const baseline = `Watch jobs\nPut jobs\n${event}`;
    const trace = `${baseline} !watch-ended\nWatch jobs (from 2)\n${event}\n${event}\n@1000 cleanup`;

    expect(classifyRun({ baseline, trace, failure: wrongValue }).verdict).toBe(
      'to-review unexplained',
    );
  });
});

describe('the wrong-result rule alone', () => {
  const refused = '@100 Put a !refused';
  const scenario = { baseline: '@100 Put a', trace: refused, failure: wrongValue };
  const closed = 'Watch a\nPut a\n@200 Watch a: put a !watch-ended';
  const lostLock =
    'LeaseGrant\nTxn: if lock does not exist: put lock (lease 1)\nGet a !lease-expired';

  it.each<Case>([
    [
      'no match',
      'the test passes after a kill',
      { trace: 'Put a !killed-after', failure: undefined },
    ],
    [
      'finding',
      'the test gets an error after a kill',
      { trace: 'Put a !killed-after', failure: injectedError },
    ],
    ['finding', 'the retry takes 49 ms', { trace: `${refused}\n@149 Put a` }],
    ['undecided', 'the retry takes 50 ms', { trace: `${refused}\n@150 Put a` }],
    [
      'no match',
      'the retry only comes with the failure',
      { trace: `${refused}\n@120 Put a\n@120 fail` },
    ],
    ['no match', 'a request is given up in an outage', { trace: 'Put a !unavailable\n@9000 fail' }],
    [
      'no match',
      'a lease runs out after a lost renewal',
      { trace: 'LeaseKeepAlive 1 !renewal-lost\nLeaseKeepAlive 1\nGet a\n@9000 fail' },
    ],
    ['no match', 'a former leader steps down', { trace: `${lostLock}\nDelete lock\n@9000 fail` }],
    [
      'finding',
      'a former leader requests a new lease',
      { trace: `${lostLock}\nDelete lock\nLeaseGrant\n@9000 fail` },
    ],
    ['finding', 'a former leader only reads', { trace: `${lostLock}\nGet a\n@9000 fail` }],
    [
      'finding',
      'a former leader only writes in the last second',
      { trace: `${lostLock}\n@8000 Delete lock\n@9000 fail` },
    ],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(categorize(wrongResult, { ...scenario, ...changes })).toBe(category);
  });

  it.each([
    ['1 s after a closed watch', closed, 1_200, 100],
    ['1 s after the new watch', `${closed}\nGet a\n@700 Watch a`, 1_700, 100],
    ['1 s after the first response', 'Put a !unavailable\n@2500 Put a', 3_500, 100],
    ['1 s after an outage', '@200 Put a !no-leader', 3_200, 100],
    ['1 s longer than usual', closed, 4_000, 3_000],
    ['5.5 s longer than usual after an expiry', lostLock, 5_600, 100],
  ])('requires that the test has waited for %s', (_, steps, failedAt, usualMs) => {
    const failAt = (ms: number): string =>
      categorize(wrongResult, {
        ...scenario,
        baseline: `@${usualMs} Put a`,
        trace: `${steps}\n@${ms} fail`,
      });

    expect([failedAt - 1, failedAt].map(failAt)).toEqual(['no match', 'finding']);
  });

  it('urgently requests a run that only delays a slowly retried request', () => {
    expect(checkRule(wrongResult, { ...scenario, trace: `${refused}\n@500 Put a` })?.next).toEqual({
      purpose: 'probe',
      fault: { name: 'Put a', count: 1, kind: 'no-leader' },
      isUrgent: true,
    });
  });

  it('shows no retry after a late start, which has no faulted request', () => {
    const overrides = { failure: { name: '', count: 1, kind: 'late-start' } } as const;

    expect(
      checkRule(wrongResult, { ...scenario, trace: '@2100 Put a\n@9000 fail', overrides }),
    ).toMatchObject({ category: 'finding', proof: [] });
  });
});
