import { conditionUnmet } from '@corral/fault-proxy';
import { describe, expect, it } from 'vitest';
import { recordRun } from '../scripted-run.js';
import type { Scenario } from './scenario.js';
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

  it.each([
    ['the first write got its response', `${update} = 1 !overtaken\n${update} = 2`],
    [
      'the first attempt wrote nothing',
      `${update} = 1 -> ${conditionUnmet} !answer-lost\n${update} = 2`,
    ],
    ['the retry wrote nothing', `${update} = 2 !answer-lost\n${update} = 3 -> ${conditionUnmet}`],
  ])('does not apply if %s', (_, trace) => {
    const baseline = `Put stock/milk\n${update} = 1`;

    expect(classifyRun({ baseline, trace }).verdict).toBe('survived');
  });

  it("checks a directory that the cluster would keep, if it is in the test's own etcd", () => {
    const baseline = 'POST /v2/keys/_etcd/queue = job';
    const trace = `${baseline} !answer-lost\n${baseline}`;
    const seen = recordRun({ trace }).seen.map((request) => ({ ...request, isToOwnServer: true }));

    expect(classifyRun({ baseline, trace, failure: wrongValue, overrides: { seen } }).verdict).toBe(
      'finding applied-twice',
    );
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

  it.each([
    ['watches the key', 'Watch config/a', '', 'expected'],
    ['reads the key only before the retry', 'Get config/a', '', 'to-review'],
    ['reads another key', '', 'Get config/b', 'to-review'],
    ['writes the key again', '', 'Put config/a = 1', 'to-review'],
  ])('classifies an idempotent retry in a failed test that %s', (_, before, after, category) => {
    const rest = `Put config/a = 1\n${after}`;
    const scripts = {
      baseline: `${before}\n${rest}`,
      trace: `${before}\nPut config/a = 1 !answer-lost\n${rest}`,
    };

    expect(classifyRun({ ...scripts, failure: wrongValue }).verdict).toBe(
      `${category} fault-effect`,
    );
  });

  const enqueuedTwice = {
    baseline: 'Put queue/#1',
    trace: 'Put queue/#1 !answer-lost\nPut queue/#2',
  };
  const { baseline: written, trace: writtenTwice } = counter;

  it.each<[string, Scenario]>([
    [
      'the value also varies without a fault',
      { baseline: written, trace: writtenTwice, otherBaselines: [`${update} = 3`] },
    ],
    [
      'the key is deleted without a fault',
      { baseline: `${written}\ndirect: Delete stock/tea`, trace: writtenTwice },
    ],
    [
      'the first attempt did not meet its condition',
      { baseline: written, trace: writtenTwice.replace('= 1', '= 1 -> condition did not hold') },
    ],
    [
      'the retry did not meet its condition',
      {
        baseline: written,
        trace: `${writtenTwice} -> condition did not hold\ndirect: Put stock/tea = 2`,
      },
    ],
    [
      'one run without a fault has as many keys',
      { ...enqueuedTwice, otherBaselines: ['Put queue/#1\nPut queue/#2'] },
    ],
    [
      'only another directory has more keys',
      { ...enqueuedTwice, trace: `${enqueuedTwice.trace}\nDelete queue/#1\nPut rest/a` },
    ],
  ])('does not match in a passed test if %s', (_, scenario) => {
    expect(classifyRun(scenario).verdict).toBe('survived');
  });

  it('counts the keys that are in no directory', () => {
    const scripts = { baseline: 'Put job-#1', trace: 'Put job-#1 !answer-lost\nPut job-#2' };

    expect(classifyRun(scripts).verdict).toBe('undecided applied-twice');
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
