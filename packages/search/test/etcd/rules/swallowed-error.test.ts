import { describe, expect, it } from 'vitest';
import { failedCommand, injectedError, judge, wrongValue } from './scenario.js';

const baseline = 'Put limits/a\nGet limits/a\ncleanup';
const trace = 'Put limits/a\nGet limits/a !answer-lost';
const scenario = { baseline, trace, failure: wrongValue };

describe('swallowed-error', () => {
  it('flags a call that returns a default value after a failed read', () => {
    expect(judge(scenario)).toEqual({
      verdict: 'finding swallowed-error',
      proof: ['Get limits/a (failed, and not retried)'],
      next: undefined,
    });
  });

  it.each([
    ['Put limits/a', 'Get limits/a'],
    ['PUT /v2/keys/limits/a', 'GET /v2/keys/limits/a'],
  ])('flags a call that ignores a failed %j', (write, read) => {
    const scripts = { baseline: `${write}\n${read}`, trace: `${write} !refused\n${read}` };

    expect(judge({ ...scenario, ...scripts }).verdict).toBe('finding swallowed-error');
  });

  it("does not take the test's next write to the same key for a retry", () => {
    const scripts = {
      baseline: 'Put limits/a = 1\nPut limits/a = 2\nGet limits/a',
      trace: 'Put limits/a = 1 !refused\nPut limits/a = 2\nGet limits/a',
    };

    expect(judge({ ...scenario, ...scripts }).verdict).toBe('finding swallowed-error');
  });

  it('flags a failed read that is reported as a missing key', () => {
    const failure = { ...injectedError, message: 'KeyNotFoundError: limits/a' };

    expect(judge({ ...scenario, failure }).verdict).toBe('finding swallowed-error');
  });

  it('does not take a log line for a propagated error', () => {
    const output = [`store.go:40: ${injectedError.message}`];

    expect(judge({ ...scenario, output }).verdict).toBe('finding swallowed-error');
  });

  it('is to review if the test may have discarded the error itself', () => {
    const failure = { ...wrongValue, mayIgnoreErrors: true };
    const output = [`{"logger":"etcd-client","error":"${injectedError.message}"}`];

    expect(judge({ ...scenario, failure, output }).verdict).toBe('to-review swallowed-error');
  });

  it.each([
    ['finding swallowed-error', 'AssertionError: 1 != 2'],
    ['to-review swallowed-error', 'exit status 1'],
  ])('is %s if a command without a runner ends with %j', (verdict, line) => {
    expect(judge({ baseline, trace, output: [line], overrides: failedCommand }).verdict).toBe(
      verdict,
    );
  });

  it.each([
    { ...injectedError, message: 'StorageError: could not load the limit' },
    { ...wrongValue, message: 'expected LimitExceededError, but got StorageError' },
  ])("accepts an error in the library's own type: $message", (failure) => {
    expect(judge({ ...scenario, failure }).verdict).toBe('passed-up injected-error');
  });

  describe('if the request was sent in the background', () => {
    const waiting = { ...scenario, trace: `${trace}\n@1000 cleanup` };

    it('asks for a held run', () => {
      expect(judge(waiting)).toMatchObject({
        verdict: 'to-review swallowed-error',
        next: { purpose: 'repetition', hold: {} },
      });
    });

    it('flags a request that is not retried in the held run', () => {
      const held = { trace: `${trace}\n@6600 cleanup`, failure: wrongValue };

      expect(judge({ ...waiting, held }).verdict).toBe('finding swallowed-error');
    });

    it('accepts a retry after a backoff', () => {
      const held = { trace: `${trace}\n@3000 Get limits/a\ncleanup`, failure: wrongValue };

      expect(judge({ ...waiting, held }).verdict).toBe('expected swallowed-error');
    });

    it('needs no held run if the test has waited for a long time', () => {
      expect(judge({ ...scenario, trace: `${trace}\n@10000 cleanup` })).toMatchObject({
        verdict: 'finding swallowed-error',
        next: undefined,
      });
    });
  });

  it.each(['expected 500 to equal 200', 'got error "storage failure", want "limit exceeded"'])(
    'accepts an assertion that shows an error: %s',
    (message) => {
      expect(judge({ ...scenario, failure: { ...wrongValue, message } }).verdict).toBe(
        'passed-up injected-error',
      );
    },
  );

  it('does not blame a request that was sent after the test had failed', () => {
    const scripts = {
      baseline: 'Put limits/a\ncleanup\nDelete limits/a',
      trace: 'Put limits/a\nfail\ncleanup\nDelete limits/a !refused',
    };

    expect(judge({ ...scripts, failure: wrongValue }).verdict).not.toContain('swallowed-error');
  });

  it('does not mistake every 500 for an HTTP status', () => {
    const failure = { ...wrongValue, message: 'AssertionError: 0 != 500' };

    expect(judge({ ...scenario, failure }).verdict).toBe('finding swallowed-error');
  });
});
