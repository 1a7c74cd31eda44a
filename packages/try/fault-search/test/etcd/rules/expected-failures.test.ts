import { describe, expect, it } from 'vitest';
import { shortWait } from '../../../src/etcd/rules/expected-failures.js';
import {
  categorize,
  classifyRun,
  failedCommand,
  injectedError,
  timeout,
  wrongValue,
} from './scenario.js';
import type { Case } from './scenario.js';

const baseline = 'Put jobs/a';
const trace = 'Put jobs/a !refused';

describe('the injected-error rule, which recognizes an error that was simply passed on to the test', () => {
  it.each([
    ['answer-lost', '14 UNAVAILABLE: read ECONNRESET'],
    ['refused', injectedError.message],
    ['refused', 'Post "http://127.0.0.1:2379/v3/kv/put": EOF'],
    ['unavailable', 'context deadline exceeded'],
    ['no-leader', 'etcdserver: no leader'],
  ])(
    'reports no bug when the fault is %s and the failed assertion quotes the error %j',
    (kind, message) => {
      const failure = { ...wrongValue, message: `expected no error, got: ${message}` };

      expect(classifyRun({ baseline, trace: `Put jobs/a !${kind}`, failure }).verdict).toBe(
        'propagated injected-error',
      );
    },
  );

  it('reports no bug when a request times out in an outage, and is sent again only after the test has failed', () => {
    const trace = 'LeaseGrant !leader-killed\n@5000 fail\nLeaseGrant';
    const failure = { ...wrongValue, message: 'grant failed: context deadline exceeded' };

    expect(classifyRun({ baseline: 'LeaseGrant', trace, failure }).verdict).toBe(
      'propagated injected-error',
    );
  });

  it('reports no bug when the application retries for a while and then returns the error', () => {
    const retries = 'Put jobs/a !unavailable\n@500 Put jobs/a !unavailable';

    expect(classifyRun({ baseline, trace: retries, failure: injectedError }).verdict).toBe(
      'propagated injected-error',
    );
  });

  it('reports no bug when the injected error fails the setup of the test', () => {
    const failure = { ...injectedError, phase: 'set-up' } as const;

    expect(classifyRun({ baseline, trace, failure }).verdict).toBe('propagated injected-error');
  });

  it('reports the failed test as a bug when --strict is set', () => {
    expect(classifyRun({ baseline, trace, failure: injectedError, isStrict: true }).verdict).toBe(
      'finding test-failed',
    );
  });

  it('reports no bug when the injected error kills a thread that the test started', () => {
    const failure = { ...wrongValue, file: 'tests/test_jobs.py' };
    const output = [
      'Exception in thread Thread-1 (submit):',
      '  File "/shop/tests/test_jobs.py", line 12, in submit',
      'ConnectionResetError: [Errno 104] Connection reset by peer',
    ];

    expect(classifyRun({ baseline, trace, failure, output }).verdict).toBe(
      'propagated injected-error',
    );
  });

  describe('when the command does not use a known test runner', () => {
    const command = { baseline, trace, output: [injectedError.message], overrides: failedCommand };

    it('reports no bug when the output ends with the injected error', () => {
      expect(classifyRun(command).verdict).toBe('propagated injected-error');
    });

    it('ignores the printed error when the request was retried successfully', () => {
      expect(classifyRun({ ...command, trace: `${trace}\nPut jobs/a` }).verdict).not.toContain(
        'propagated',
      );
    });

    it('ignores an error message that the command also prints without a fault', () => {
      const output = ['ok 3 - reports a refused connection as ECONNREFUSED'];

      expect(
        classifyRun({ ...command, output, baseline: { trace: baseline, output } }).verdict,
      ).toBe('to-review swallowed-error');
    });
  });
});

describe('the fault-effect rule, which recognizes a test that fails on a direct effect of the fault', () => {
  it('treats the failure as expected when the fault expires a lease and the test then reads the leased key', () => {
    const leased = 'LeaseGrant\nPut cache/a (lease 1)\nGet cache/a';

    expect(
      classifyRun({ baseline: leased, trace: `${leased} !lease-expired`, failure: wrongValue })
        .verdict,
    ).toBe('expected fault-effect');
  });
});

describe('the slow-recovery rule, which recognizes a test that gives up too early', () => {
  it.each([wrongValue, timeout])(
    'treats a test failure ($kind) as expected when it happens while etcd is still unavailable',
    (failure) => {
      expect(
        classifyRun({ baseline, trace: 'Put jobs/a !unavailable\n@2000 fail', failure }).verdict,
      ).toBe('expected slow-recovery');
    },
  );
});

describe('a run that no specific rule explains', () => {
  it('needs a manual review when the retry succeeds but the test fails with an unrelated error', () => {
    const failure = { ...injectedError, message: 'StateError: the job has already started' };

    expect(classifyRun({ baseline, trace: `${trace}\nPut jobs/a`, failure }).verdict).toBe(
      'to-review unexplained',
    );
  });

  it('counts as skipped when the test skipped itself', () => {
    expect(
      classifyRun({ baseline, trace, overrides: { result: { status: 'skipped' } } }).verdict,
    ).toBe('skipped');
  });
});

describe('the slow-recovery rule alone', () => {
  const event = 'Watch a: put a';
  const watched = `Watch a\nPut a\n${event}`;
  const resumed = `Watch a (from 2)\n${event}`;

  it.each<Case>([
    ['no match', 'a lease has expired', { trace: 'Put a !lease-expired' }],
    ['no match', 'requests were reordered', { trace: 'Put a !overtaken' }],
    [
      'expected',
      'the test times out 999 ms after an outage',
      { trace: '@0 Put a !unavailable\n@2999 fail', failure: timeout },
    ],
    [
      'no match',
      'the test times out 1 s after an outage',
      { trace: '@0 Put a !unavailable\n@3000 fail', failure: timeout },
    ],
    [
      'no match',
      'an extra event fails the test',
      { trace: `${watched} !watch-ended\n${resumed}\n@99 ${event}\n@99 fail` },
    ],
    [
      'expected',
      'an extra event follows the failure',
      { trace: `${watched} !watch-ended\n${resumed}\nfail\n${event}` },
    ],
    [
      'expected',
      'a retried write causes an extra event',
      { trace: `Watch a\nPut a !answer-lost\nPut a\n${event}\n${event}` },
    ],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(
      categorize(shortWait, { baseline: watched, trace, failure: wrongValue, ...changes }),
    ).toBe(category);
  });
});
