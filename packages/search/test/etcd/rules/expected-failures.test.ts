import { describe, expect, it } from 'vitest';
import { failedCommand, injectedError, judge, timeout, wrongValue } from './scenario.js';

const baseline = 'Put jobs/a';
const trace = 'Put jobs/a !refused';

describe('injected-error', () => {
  it.each([
    ['answer-lost', '14 UNAVAILABLE: read ECONNRESET'],
    ['refused', injectedError.message],
    ['refused', 'Post "http://127.0.0.1:2379/v3/kv/put": EOF'],
    ['unavailable', 'context deadline exceeded'],
    ['no-leader', 'etcdserver: no leader'],
  ])('accepts an assertion that shows the error of %s: %j', (kind, message) => {
    const failure = { ...wrongValue, message: `expected no error, got: ${message}` };

    expect(judge({ baseline, trace: `Put jobs/a !${kind}`, failure }).verdict).toBe(
      'passed-up injected-error',
    );
  });

  it('accepts a returned error, although the application retried for a while', () => {
    const retries = 'Put jobs/a !unavailable\n@500 Put jobs/a !unavailable';

    expect(judge({ baseline, trace: retries, failure: injectedError }).verdict).toBe(
      'passed-up injected-error',
    );
  });

  it('accepts an error in the setup of a test', () => {
    const failure = { ...injectedError, phase: 'set-up' } as const;

    expect(judge({ baseline, trace, failure }).verdict).toBe('passed-up injected-error');
  });

  it('is a finding with --strict', () => {
    expect(judge({ baseline, trace, failure: injectedError, isStrict: true }).verdict).toBe(
      'finding test-failed',
    );
  });

  it("accepts an error that ended one of the test's own threads", () => {
    const failure = { ...wrongValue, file: 'tests/test_jobs.py' };
    const output = [
      'Exception in thread Thread-1 (submit):',
      '  File "/shop/tests/test_jobs.py", line 12, in submit',
      'ConnectionResetError: [Errno 104] Connection reset by peer',
    ];

    expect(judge({ baseline, trace, failure, output }).verdict).toBe('passed-up injected-error');
  });

  describe('in a command without a runner', () => {
    const command = { baseline, trace, output: [injectedError.message], overrides: failedCommand };

    it('accepts the error in the last lines', () => {
      expect(judge(command).verdict).toBe('passed-up injected-error');
    });

    it('ignores the error if the request was retried successfully', () => {
      expect(judge({ ...command, trace: `${trace}\nPut jobs/a` }).verdict).not.toContain(
        'passed-up',
      );
    });

    it('ignores a line that the baseline prints too', () => {
      const output = ['ok 3 - reports a refused connection as ECONNREFUSED'];

      expect(judge({ ...command, output, baseline: { trace: baseline, output } }).verdict).toBe(
        'to-review swallowed-error',
      );
    });
  });
});

describe('fault-effect', () => {
  it('needs no review if the test notices that a key vanished with its lease', () => {
    const leased = 'LeaseGrant\nPut cache/a (lease 1)\nGet cache/a';

    expect(
      judge({ baseline: leased, trace: `${leased} !lease-expired`, failure: wrongValue }).verdict,
    ).toBe('expected fault-effect');
  });
});

describe('slow-recovery', () => {
  it.each([wrongValue, timeout])(
    'needs no review if a test ends in an outage: $kind',
    (failure) => {
      expect(
        judge({ baseline, trace: 'Put jobs/a !unavailable\n@2000 fail', failure }).verdict,
      ).toBe('expected slow-recovery');
    },
  );
});

describe('runs that no other rule explains', () => {
  it('are to review if the test failed with another error after a successful retry', () => {
    const failure = { ...injectedError, message: 'StateError: the job has already started' };

    expect(judge({ baseline, trace: `${trace}\nPut jobs/a`, failure }).verdict).toBe(
      'to-review unexplained',
    );
  });

  it('are skipped if the test skipped itself', () => {
    expect(judge({ baseline, trace, overrides: { result: { status: 'skipped' } } }).verdict).toBe(
      'skipped',
    );
  });
});
