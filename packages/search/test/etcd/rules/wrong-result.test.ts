import { describe, expect, it } from 'vitest';
import { judge, timeout, wrongValue } from './scenario.js';

describe('wrong-result', () => {
  it('flags a wrong result after a successful retry', () => {
    const scenario = {
      baseline: 'Get all below jobs/',
      trace: 'Get all below jobs/ !answer-lost\nGet all below jobs/\n@3000 fail',
      failure: wrongValue,
    };

    expect(judge(scenario)).toEqual({
      verdict: 'finding wrong-result',
      proof: ['Get all below jobs/ (retry)'],
      next: undefined,
    });
  });

  it('accepts a test that failed before the retry', () => {
    const scenario = {
      baseline: 'Put jobs/a',
      trace: 'Put jobs/a !refused\n@200 fail\n@500 Put jobs/a',
      failure: wrongValue,
    };

    expect(judge(scenario).verdict).toBe('expected slow-recovery');
  });

  it('flags a lost update, in which no request fails', () => {
    const scenario = {
      baseline: 'Get stock/tea\nPut stock/tea = 1\nB: Get stock/tea\nB: Put stock/tea = 2',
      trace: 'Get stock/tea\nPut stock/tea = 1 !overtaken\nB: Get stock/tea\nB: Put stock/tea = 1',
      failure: wrongValue,
    };

    expect(judge(scenario).verdict).toBe('finding wrong-result');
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
  ])('after recovering from $fault', ({ baseline, recovery, briefMs }) => {
    const failAt = (ms: number): string =>
      judge({ baseline, trace: `${baseline} ${recovery}\n@${ms} fail`, failure: wrongValue })
        .verdict;

    it('flags a test that had time to spare', () => {
      expect(failAt(5_000)).toBe('finding wrong-result');
    });

    it('accepts a test that waited too briefly', () => {
      expect(failAt(briefMs)).toBe('expected slow-recovery');
    });
  });

  it('accepts a conflict that the application reports after it was overtaken', () => {
    const update = 'Get stock/a\nTxn: if stock/a is unchanged: put stock/a';
    const scripts = {
      baseline: `${update}\nB: Put stock/a`,
      trace: `${update} -> condition did not hold !overtaken\nB: Put stock/a`,
    };
    const failure = { kind: 'error', origin: 'application', message: 'ConflictError' } as const;

    expect(judge({ ...scripts, failure }).verdict).toBe('expected fault-effect');
  });

  it('accepts the unused lease that a retried grant leaves behind', () => {
    const scripts = { baseline: 'LeaseGrant', trace: 'LeaseGrant !answer-lost\nLeaseGrant\nfail' };

    expect(judge({ ...scripts, failure: wrongValue }).verdict).toMatch(/^expected /);
  });

  it('accepts a test that waits in vain for a key that has expired', () => {
    const baseline = 'LeaseGrant\nPut cache/a (lease 1)\nGet cache/a';
    const trace = `${baseline} !lease-expired\n@10000 fail`;

    expect(judge({ baseline, trace, failure: wrongValue }).verdict).toBe('expected fault-effect');
  });

  it.each([
    ['finding wrong-result', undefined],
    ['expected wrong-result', wrongValue],
  ])(
    'is %s after a slow retry, depending on whether a mere delay fails the test too',
    (verdict, failure) => {
      const scenario = {
        baseline: 'Get jobs/a',
        trace: 'Get jobs/a !answer-lost\n@500 Get jobs/a\n@600 fail',
        failure: wrongValue,
      };
      const probe = { trace: 'Get jobs/a !no-leader', ...(failure && { failure }) };

      expect(judge({ ...scenario, probe }).verdict).toBe(verdict);
    },
  );

  it('flags a wrong result after the retry of a grant that etcd never received', () => {
    const scripts = { baseline: 'LeaseGrant', trace: 'LeaseGrant !refused\nLeaseGrant\nfail' };

    expect(judge({ ...scripts, failure: wrongValue }).verdict).toBe('finding wrong-result');
  });

  it('flags a test that waits in vain until its own deadline, long after an outage', () => {
    const trace = 'Get jobs/a !unavailable\n@2100 Get jobs/a\n@12000 exit';
    const failure = { ...wrongValue, message: 'no update: context deadline exceeded' };

    expect(judge({ baseline: 'Get jobs/a', trace, failure }).verdict).toBe('finding wrong-result');
  });

  it("asks for a review if the runner's timeout ends a test after a process was killed", () => {
    const scripts = { baseline: 'Put jobs/a', trace: 'Put jobs/a !killed-after\n@2000 exit' };

    expect(judge({ ...scripts, failure: timeout }).verdict).toBe('to-review timed-out');
  });

  it('asks for a review if a resumed watch delivers an event twice', () => {
    const event = 'Watch jobs: put jobs';
    const baseline = `Watch jobs\nPut jobs\n${event}`;
    const trace = `${baseline} !watch-ended\nWatch jobs (from 2)\n${event}\n${event}\n@1000 cleanup`;

    expect(judge({ baseline, trace, failure: wrongValue }).verdict).toBe('to-review unexplained');
  });
});
