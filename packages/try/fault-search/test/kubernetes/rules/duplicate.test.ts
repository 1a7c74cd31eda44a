import { describe, expect, it } from 'vitest';
import {
  duplicateInFailedRun,
  duplicateInPassedRun,
} from '../../../src/kubernetes/rules/duplicate.js';
import type { Script } from '../scripted-run.js';
import { createEvidence, retryingOperator, writeInvoice } from './evidence.js';

function createsSecondInvoice({ fails = false, deletesFirst = false }): Script {
  return retryingOperator((run, isFaulted) => {
    writeInvoice(run, 'create', 1);
    if (!isFaulted) return;
    if (deletesFirst) writeInvoice(run, 'delete', 1);
    writeInvoice(run, 'create', 2);
    if (fails) run.fail('there is another invoice');
  });
}

describe.each([
  { test: 'failed', rule: duplicateInFailedRun, fails: true, next: undefined },
  { test: 'passed', rule: duplicateInPassedRun, fails: false, next: { purpose: 'repetition' } },
])('the rule that detects duplicate objects in a test that $test', ({ rule, fails, next }) => {
  it('reports a bug when two copies of an object exist at the same time', () => {
    const diagnosis = rule.check(createEvidence(createsSecondInvoice({ fails })));

    expect(diagnosis?.category).toBe('finding');
    expect(diagnosis?.differences?.[0]).toMatchObject({ expected: 'once', actual: 'twice' });
    expect(diagnosis?.next).toEqual(next);
  });

  it('ignores an object that was deleted before it was created again', () => {
    const script = createsSecondInvoice({ fails, deletesFirst: true });

    expect(rule.check(createEvidence(script))).toBeUndefined();
  });

  it('does not match a test with the opposite result (passed instead of failed, or vice versa)', () => {
    expect(rule.check(createEvidence(createsSecondInvoice({ fails: !fails })))).toBeUndefined();
  });
});
