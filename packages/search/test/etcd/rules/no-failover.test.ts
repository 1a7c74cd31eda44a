import { describe, expect, it } from 'vitest';
import { injectedError, judge, killed, timeout } from './scenario.js';

const baseline = 'Put jobs/a';
const trace = 'Put jobs/a !leader-killed\n@10000 exit';
const survivedRestart = { trace: 'Put jobs/a !unavailable\n@2100 Put jobs/a' };

describe('no-failover', () => {
  it('asks for a restart of all members, to learn whether the client retries at all', () => {
    expect(judge({ baseline, trace, failure: timeout })).toMatchObject({
      verdict: 'to-review no-failover',
      next: { purpose: 'probe', fault: { name: 'Put jobs/a', count: 1, kind: 'unavailable' } },
    });
  });

  it.each([
    ['timed out', { failure: timeout }],
    ['hung', { overrides: killed }],
    ['got a connection error', { failure: injectedError }],
  ])('flags a client that waits for its member, if the test %s', (_, result) => {
    expect(judge({ baseline, trace, probe: survivedRestart, ...result })).toMatchObject({
      verdict: 'finding no-failover',
      next: undefined,
    });
  });

  it('accepts a client that returns every connection error', () => {
    const probe = { trace: 'Put jobs/a !unavailable', failure: injectedError };

    expect(judge({ baseline, trace, probe, failure: injectedError }).verdict).toBe(
      'passed-up injected-error',
    );
  });

  it('accepts a client that retries on another member', () => {
    expect(judge({ baseline, trace: 'Put jobs/a !leader-killed\n@1500 Put jobs/a' }).verdict).toBe(
      'survived',
    );
  });

  it('accepts a client that returns the error, and sends its next request elsewhere', () => {
    const scenario = {
      baseline: 'Put jobs/a\nDelete all below jobs/',
      trace: 'Put jobs/a !leader-killed\n@1500 Delete all below jobs/',
      failure: injectedError,
    };

    expect(judge(scenario)).toMatchObject({ verdict: 'passed-up injected-error', next: undefined });
  });
});
