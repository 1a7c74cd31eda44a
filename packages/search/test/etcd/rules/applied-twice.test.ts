import { describe, expect, it } from 'vitest';
import { injectedError, judge, timeout, wrongValue } from './scenario.js';

const update = 'Txn: if stock/tea is unchanged: put stock/tea';
const counter = {
  baseline: `Get stock/tea\n${update} = 1`,
  trace: `Get stock/tea\n${update} = 1 !answer-lost\nGet stock/tea\n${update} = 2`,
  failure: wrongValue,
};

describe('applied-twice', () => {
  it('flags a counter that was incremented twice', () => {
    expect(judge(counter)).toEqual({
      verdict: 'finding applied-twice',
      proof: [`${update} (applied again)`],
      next: undefined,
    });
  });

  it('flags it although the client logged the error', () => {
    expect(judge({ ...counter, output: [injectedError.message] }).verdict).toBe(
      'finding applied-twice',
    );
  });

  it.each([
    ['under a new random key', 'Put queue/#1 = job', 'Put queue/#2 = job'],
    ['with the v2 API', 'POST /v2/keys/queue = job', 'POST /v2/keys/queue = job'],
  ])('flags an item that was enqueued again %s', (_, first, retry) => {
    const trace = `${first} !answer-lost\n${retry}`;

    expect(judge({ baseline: first, trace, failure: wrongValue }).verdict).toBe(
      'finding applied-twice',
    );
  });

  it.each([
    ['passes', '', undefined, 'survived'],
    ['reads the key and fails', 'Get config/a', wrongValue, 'expected fault-effect'],
    ['fails without reading the key', '', wrongValue, 'to-review fault-effect'],
    ['times out', 'Get config/a', timeout, 'to-review timed-out'],
  ])('reports no finding after an idempotent retry if the test %s', (_, read, failure, verdict) => {
    const baseline = `Put config/a = 1\n${read}`;
    const trace = `Put config/a = 1 !answer-lost\n${baseline}`;

    expect(judge({ baseline, trace, failure }).verdict).toBe(verdict);
  });

  it('does not apply if the first attempt never reached etcd', () => {
    const trace = counter.trace.replace('answer-lost', 'refused');

    expect(judge({ ...counter, trace }).verdict).not.toContain('applied-twice');
  });

  it('does not apply if the store is unknown', () => {
    expect(judge({ ...counter, overrides: { store: undefined } }).verdict).not.toContain(
      'applied-twice',
    );
  });

  it('stays undecided if the test passes, because a gap in a sequence may be harmless', () => {
    const { baseline, trace } = counter;

    expect(judge({ baseline, trace }).verdict).toBe('undecided applied-twice');
  });
});
