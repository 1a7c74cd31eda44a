import { describe, expect, it } from 'vitest';
import { injectedError, judge, wrongValue } from './scenario.js';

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
    ['survived', undefined],
    ['expected fault-effect', { ...wrongValue, message: 'expected version 1, got 2' }],
  ])('is %s after an idempotent retry', (verdict, failure) => {
    const trace = 'Put config/a = 1 !answer-lost\nPut config/a = 1';

    expect(judge({ baseline: 'Put config/a = 1', trace, failure }).verdict).toBe(verdict);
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

  it('accepts a gap in a sequence if the test passes', () => {
    const { baseline, trace } = counter;

    expect(judge({ baseline, trace }).verdict).toBe('survived');
  });
});
