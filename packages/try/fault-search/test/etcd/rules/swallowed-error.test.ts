import { describe, expect, it } from 'vitest';
import { swallowedError } from '../../../src/etcd/rules/swallowed-error.js';
import {
  categorize,
  classifyRun,
  failedCommand,
  getHoldMs,
  injectedError,
  wrongValue,
} from './scenario.js';
import type { Case } from './scenario.js';

const baseline = 'Put limits/a\nGet limits/a\ncleanup';
const trace = 'Put limits/a\nGet limits/a !answer-lost';
const scenario = { baseline, trace, failure: wrongValue };

describe('the swallowed-error rule, which detects an application that hides a failed request', () => {
  it('reports a bug when the application returns a default value after a failed read', () => {
    expect(classifyRun(scenario)).toEqual({
      verdict: 'finding swallowed-error',
      proof: ['Get limits/a (failed, and not retried)'],
      next: undefined,
    });
  });

  it.each([
    ['Put limits/a', 'Get limits/a'],
    ['PUT /v2/keys/limits/a', 'GET /v2/keys/limits/a'],
  ])('reports a bug when the application ignores that the write %j failed', (write, read) => {
    const scripts = { baseline: `${write}\n${read}`, trace: `${write} !refused\n${read}` };

    expect(classifyRun({ ...scenario, ...scripts }).verdict).toBe('finding swallowed-error');
  });

  it("does not mistake the test's next write to the same key for a retry", () => {
    const scripts = {
      baseline: 'Put limits/a = 1\nPut limits/a = 2\nGet limits/a',
      trace: 'Put limits/a = 1 !refused\nPut limits/a = 2\nGet limits/a',
    };

    expect(classifyRun({ ...scenario, ...scripts }).verdict).toBe('finding swallowed-error');
  });

  it('reports a bug when the application turns a failed read into a "key not found" error', () => {
    const failure = { ...injectedError, message: 'KeyNotFoundError: limits/a' };

    expect(classifyRun({ ...scenario, failure }).verdict).toBe('finding swallowed-error');
  });

  it('still reports the bug when the application only logs the error', () => {
    const output = [`store.go:40: ${injectedError.message}`];

    expect(classifyRun({ ...scenario, output }).verdict).toBe('finding swallowed-error');
  });

  it('asks for a manual review when the test itself may have ignored the error', () => {
    const failure = { ...wrongValue, mayIgnoreErrors: true };
    const output = [`{"logger":"etcd-client","error":"${injectedError.message}"}`];

    expect(classifyRun({ ...scenario, failure, output }).verdict).toBe('to-review swallowed-error');
  });

  it.each([
    ['finding swallowed-error', 'AssertionError: 1 != 2'],
    ['to-review swallowed-error', 'exit status 1'],
  ])(
    'returns the verdict "%s" when a command without a known test runner prints %j last',
    (verdict, line) => {
      expect(
        classifyRun({ baseline, trace, output: [line], overrides: failedCommand }).verdict,
      ).toBe(verdict);
    },
  );

  it.each([
    { ...injectedError, message: 'StorageError: could not load the limit' },
    { ...wrongValue, message: 'expected LimitExceededError, but got StorageError' },
  ])('reports no bug when the application wraps the error in its own type: $message', (failure) => {
    expect(classifyRun({ ...scenario, failure }).verdict).toBe('propagated injected-error');
  });

  describe('when the failed request was sent in the background', () => {
    const waiting = { ...scenario, trace: `${trace}\n@1000 cleanup` };

    it('requests a rerun in which the test is paused, to give the application time to retry', () => {
      expect(classifyRun(waiting)).toMatchObject({
        verdict: 'to-review swallowed-error',
        next: { purpose: 'repetition', hold: {} },
      });
    });

    it('reports a bug when the request is not retried even in a longer rerun', () => {
      const longerRun = { trace: `${trace}\n@6600 cleanup`, failure: wrongValue };

      expect(classifyRun({ ...waiting, longerRun }).verdict).toBe('finding swallowed-error');
    });

    it('reports no bug when a longer rerun shows that the application retries', () => {
      const longerRun = { trace: `${trace}\n@3000 Get limits/a\ncleanup`, failure: wrongValue };

      expect(classifyRun({ ...waiting, longerRun }).verdict).toBe('expected swallowed-error');
    });

    it('reports a bug without a rerun when the test has already waited long enough for a retry', () => {
      expect(classifyRun({ ...scenario, trace: `${trace}\n@10000 cleanup` })).toMatchObject({
        verdict: 'finding swallowed-error',
        next: undefined,
      });
    });
  });

  it.each(['expected 500 to equal 200', 'got error "storage failure", want "limit exceeded"'])(
    'reports no bug when the failed assertion shows that an error reached the test: %s',
    (message) => {
      expect(classifyRun({ ...scenario, failure: { ...wrongValue, message } }).verdict).toBe(
        'propagated injected-error',
      );
    },
  );

  it('does not match when the faulted request was sent after the test had already failed', () => {
    const scripts = {
      baseline: 'Put limits/a\ncleanup\nDelete limits/a',
      trace: 'Put limits/a\nfail\ncleanup\nDelete limits/a !refused',
    };

    expect(classifyRun({ ...scripts, failure: wrongValue }).verdict).not.toContain(
      'swallowed-error',
    );
  });

  it('does not mistake the plain number 500 in an assertion for an HTTP error status', () => {
    const failure = { ...wrongValue, message: 'AssertionError: 0 != 500' };

    expect(classifyRun({ ...scenario, failure }).verdict).toBe('finding swallowed-error');
  });

  it.each([
    ['finding swallowed-error', { errorPath: 'checked' }],
    ['to-review swallowed-error', { errorPath: 'discarded' }],
    ['to-review swallowed-error', { errorPath: 'none' }],
    ['to-review swallowed-error', { errorPath: undefined }],
    ['test-request', { isTest: true }],
  ] as const)('returns "%s" for a logged error when the caller is %j', (verdict, caller) => {
    const details = { output: [injectedError.message], callers: { 'Get limits/a#1': caller } };

    expect(classifyRun({ ...scenario, ...details }).verdict).toBe(verdict);
  });
});

describe('the swallowed-error rule alone', () => {
  const failed = '@100 Get limits/a !refused';

  it.each<Case>([
    ['finding', 'the test fails at once', { trace: `${failed}\n@100 fail` }],
    ['finding', 'the test fails after 100 ms', { trace: `${failed}\n@200 fail` }],
    [
      'undecided',
      'the test fails later, and cannot be held',
      { baseline: 'Get limits/a', trace: `${failed}\n@201 fail` },
    ],
    [
      'finding',
      'the key is reported as missing much later',
      { trace: `${trace}\n@1000 fail`, failure: { ...injectedError, message: 'key not found' } },
    ],
    [
      'undecided',
      'the fault misses the held rerun',
      { trace: `${failed}\n@1000 fail`, longerRun: { trace: baseline } },
    ],
    [
      'finding',
      'a function without an error result logs nothing',
      { callers: { 'Get limits/a#1': { errorPath: 'none' } } },
    ],
    ['finding', 'background work logs nothing', { callers: { 'Get limits/a#1': {} } }],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(categorize(swallowedError, { ...scenario, ...changes })).toBe(category);
  });

  it.each([
    ['refused', 6_500],
    ['unavailable', 8_500],
  ])('holds the test for 6.5 s after the end of the fault %s', (kind, holdMs) => {
    const trace = `Get limits/a !${kind}\n@1000 fail`;

    expect(getHoldMs(swallowedError, { ...scenario, trace })).toBe(holdMs);
  });
});
