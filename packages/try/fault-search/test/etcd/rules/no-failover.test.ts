import { describe, expect, it } from 'vitest';
import { noFailover } from '../../../src/etcd/rules/no-failover.js';
import { categorize, classifyRun, injectedError, killed, timeout } from './scenario.js';
import type { Case } from './scenario.js';

const baseline = 'Put jobs/a';
const trace = 'Put jobs/a !leader-killed\n@10000 exit';
const survivedRestart = { trace: 'Put jobs/a !unavailable\n@2100 Put jobs/a' };

describe('the no-failover rule, which detects a client that does not switch to another etcd member', () => {
  it('requests a run in which all members restart, to learn whether the client retries at all', () => {
    expect(classifyRun({ baseline, trace, failure: timeout })).toMatchObject({
      verdict: 'to-review no-failover',
      next: { purpose: 'probe', fault: { name: 'Put jobs/a', count: 1, kind: 'unavailable' } },
    });
  });

  it.each([
    ['timed out', { failure: timeout }],
    ['hung', { overrides: killed }],
    ['got a connection error', { failure: injectedError }],
  ])(
    'reports a bug when the client never switches away from the killed member and the test %s',
    (_, result) => {
      expect(
        classifyRun({ baseline, trace, comparisonRun: survivedRestart, ...result }),
      ).toMatchObject({
        verdict: 'finding no-failover',
        next: undefined,
      });
    },
  );

  it('reports no bug when the client never retries and always returns the connection error', () => {
    const comparisonRun = { trace: 'Put jobs/a !unavailable', failure: injectedError };

    expect(classifyRun({ baseline, trace, comparisonRun, failure: injectedError }).verdict).toBe(
      'propagated injected-error',
    );
  });

  it('reports no bug when the client retries on another member', () => {
    expect(
      classifyRun({ baseline, trace: 'Put jobs/a !leader-killed\n@1500 Put jobs/a' }).verdict,
    ).toBe('survived');
  });

  it('reports no bug when the client returns the error and then uses another member', () => {
    const scenario = {
      baseline: 'Put jobs/a\nDelete all below jobs/',
      trace: 'Put jobs/a !leader-killed\n@1500 Delete all below jobs/',
      failure: injectedError,
    };

    expect(classifyRun(scenario)).toMatchObject({
      verdict: 'propagated injected-error',
      next: undefined,
    });
  });
});

describe('the no-failover rule alone', () => {
  const cutOff = '@100 Put jobs/a !leader-killed';

  it.each<Case>([
    ['no match', 'the test passes', { failure: undefined }],
    [
      'no match',
      'the test also fails after a restart',
      { comparisonRun: { ...survivedRestart, failure: timeout } },
    ],
    [
      'no match',
      'the client does not retry after a restart',
      { comparisonRun: { trace: 'Put jobs/a !unavailable' } },
    ],
    [
      'no match',
      'a live member could still respond',
      { trace: `${cutOff}\n@8099 fail`, output: ['waiting'] },
    ],
    ['finding', 'no member responds for 8 s', { trace: `${cutOff}\n@8100 fail` }],
    [
      'finding',
      'the connection is refused',
      { trace: cutOff, output: ['waiting', 'connection refused'] },
    ],
    ['no match', 'a later request gets a response', { trace: `${cutOff}\n@9000 Get jobs/a` }],
    [
      'no match',
      'the faulted request gets a response',
      { trace: 'Put jobs/a -> taken !leader-killed\n@9000 fail' },
    ],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(
      categorize(noFailover, {
        baseline,
        trace,
        failure: timeout,
        comparisonRun: survivedRestart,
        ...changes,
      }),
    ).toBe(category);
  });
});
