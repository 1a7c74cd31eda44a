import { describe, expect, it } from 'vitest';
import { injectedError, classifyRun, timeout, wrongValue } from './scenario.js';

const update = 'Txn: if stock/tea is unchanged: put stock/tea';
const counter = {
  baseline: `Get stock/tea\n${update} = 1`,
  trace: `Get stock/tea\n${update} = 1 !answer-lost\nGet stock/tea\n${update} = 2`,
  failure: wrongValue,
};

describe('the applied-twice rule, which detects a write that a retry applies a second time', () => {
  it('reports a bug when the retry increments a counter a second time', () => {
    expect(classifyRun(counter)).toEqual({
      verdict: 'finding applied-twice',
      proof: [`${update} (applied again)`],
      next: undefined,
    });
  });

  it('still reports the bug when the client logged the injected error', () => {
    expect(classifyRun({ ...counter, output: [injectedError.message] }).verdict).toBe(
      'finding applied-twice',
    );
  });

  it.each([
    ['under a new random key', 'Put queue/#1 = job', 'Put queue/#2 = job'],
    ['with the v2 API', 'POST /v2/keys/queue = job', 'POST /v2/keys/queue = job'],
  ])('reports a bug when the retry enqueues an item a second time %s', (_, first, retry) => {
    const trace = `${first} !answer-lost\n${retry}`;

    expect(classifyRun({ baseline: first, trace, failure: wrongValue }).verdict).toBe(
      'finding applied-twice',
    );
  });

  it.each([
    ['passes', '', undefined, 'survived'],
    ['reads the key and fails', 'Get config/a', wrongValue, 'expected fault-effect'],
    ['fails without reading the key', '', wrongValue, 'to-review fault-effect'],
    ['times out', 'Get config/a', timeout, 'to-review timed-out'],
  ])('reports no bug when the retry is idempotent and the test %s', (_, read, failure, verdict) => {
    const baseline = `Put config/a = 1\n${read}`;
    const trace = `Put config/a = 1 !answer-lost\n${baseline}`;

    expect(classifyRun({ baseline, trace, failure }).verdict).toBe(verdict);
  });

  it('does not match when the first attempt never reached etcd', () => {
    const trace = counter.trace.replace('answer-lost', 'refused');

    expect(classifyRun({ ...counter, trace }).verdict).not.toContain('applied-twice');
  });

  it('stays undecided when the test passes, because a skipped counter value may be harmless', () => {
    const { baseline, trace } = counter;

    expect(classifyRun({ baseline, trace }).verdict).toBe('undecided applied-twice');
  });
});
