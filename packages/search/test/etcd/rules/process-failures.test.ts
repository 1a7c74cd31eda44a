import { describe, expect, it } from 'vitest';
import { failedCommand, injectedError, judge, killed, timeout } from './scenario.js';

const scripts = { baseline: 'Get jobs/a', trace: 'Get jobs/a !answer-lost' };
const nilPanic = 'panic: runtime error: invalid memory address or nil pointer dereference';

describe('crashed', () => {
  const crash = { kind: 'crash', origin: 'application', message: nilPanic } as const;

  it('flags a panic in the application, although it logged the injected error', () => {
    expect(judge({ ...scripts, failure: crash, output: [injectedError.message] }).verdict).toBe(
      'finding crashed',
    );
  });

  it('asks for a review of a nil dereference if the test may have ignored the error', () => {
    expect(judge({ ...scripts, failure: { ...crash, mayIgnoreErrors: true } }).verdict).toBe(
      'to-review crashed',
    );
  });

  it.each([
    "TypeError: Cannot read properties of undefined (reading 'kvs')",
    "UnboundLocalError: cannot access local variable 'response'\nConnectionResetError: connection reset",
  ])('flags a programming error in an error handler: %j', (message) => {
    expect(judge({ ...scripts, failure: { ...injectedError, message } }).verdict).toBe(
      'finding crashed',
    );
  });

  it.each([
    { ...crash, message: `panic: ${injectedError.message}` },
    { ...injectedError, message: 'TypeError: fetch failed' },
  ])('accepts the injected error in the form $message', (failure) => {
    expect(judge({ ...scripts, failure }).verdict).toBe('passed-up injected-error');
  });

  it('does not count a panic in a test that discarded the error', () => {
    const failure = { ...crash, origin: 'test', mayIgnoreErrors: true } as const;

    expect(judge({ ...scripts, failure }).verdict).toBe('to-review swallowed-error');
  });

  it.each([
    ['finding crashed', 'store.go'],
    ['to-review swallowed-error', 'store_test.go'],
  ])('is %s if a command without a runner panics in %s', (verdict, file) => {
    const output = [nilPanic, 'goroutine 7 [running]:', 'shop.load()', `\t/shop/${file}:3 +0x1d`];

    expect(judge({ ...scripts, output, overrides: failedCommand }).verdict).toBe(verdict);
  });
});

describe('hung', () => {
  it('flags an application that hangs without an error', () => {
    expect(judge({ ...scripts, overrides: killed }).verdict).toBe('finding hung');
  });

  it("flags it although etcd's client logged the error", () => {
    const output = [`{"logger":"etcd-client","error":"${injectedError.message}"}`];

    expect(judge({ ...scripts, output, overrides: killed }).verdict).toBe('finding hung');
  });

  it('flags a hang after a successful retry, whatever was logged', () => {
    const trace = `${scripts.trace}\nGet jobs/a`;
    const output = [injectedError.message];

    expect(judge({ ...scripts, trace, output, overrides: killed }).verdict).toBe('finding hung');
  });

  it.each([
    ['a test', killed],
    ['a command without a runner', { ...killed, ...failedCommand }],
  ])('is to review if %s may be waiting for a thread that got the error', (_, overrides) => {
    const output = ['Exception in thread Thread-1: connection reset'];

    expect(judge({ ...scripts, output, overrides }).verdict).toBe('to-review hung');
  });

  it('accepts a process that hangs after its test has reported the injected error', () => {
    expect(judge({ ...scripts, failure: injectedError, overrides: { isHung: true } }).verdict).toBe(
      'passed-up injected-error',
    );
  });
});

describe('timed-out', () => {
  it("is to review, because the test's timeout may be too short for a retry", () => {
    const trace = `${scripts.trace}\n@1900 Get jobs/a\n@2000 fail`;

    expect(judge({ ...scripts, trace, failure: timeout }).verdict).toBe('to-review timed-out');
  });
});

describe('a hung test after a lease has expired', () => {
  const baseline = 'LeaseGrant\nPut cache/a (lease 1)';

  it('is to review, because it may wait for a key that is gone', () => {
    const scripts = {
      baseline: `${baseline}\nGet cache/a`,
      trace: `${baseline}\nGet cache/a !lease-expired\n@10000 exit`,
    };

    expect(judge({ ...scripts, overrides: killed }).verdict).toBe('to-review hung');
  });

  it('is a finding if the application keeps retrying with that lease', () => {
    const trace = `${baseline} !lease-expired\nPut cache/a (lease 1)\nPut cache/a (lease 1)\n@10000 exit`;

    expect(judge({ baseline, trace, overrides: killed }).verdict).toBe('finding hung');
  });
});
