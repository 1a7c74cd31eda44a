import { expect, it } from 'vitest';
import { testFailed } from '../../../src/kubernetes/rules/test-failed.js';
import { createEvidence, statusOperator, stuckOperator } from './evidence.js';

it('reports a failed test as a bug in strict mode, without requesting another run', () => {
  const diagnosis = testFailed.check(createEvidence(stuckOperator(), { isStrict: true }));

  expect(diagnosis).toMatchObject({ category: 'finding', differences: [{ key: 'Claim missing' }] });
  expect(diagnosis?.next).toBeUndefined();
});

it('does not report a failed test when strict mode is off', () => {
  expect(testFailed.check(createEvidence(stuckOperator()))).toBeUndefined();
});

it('does not report a passed test, even in strict mode', () => {
  const script = statusOperator({ phase: 'Done' }, { phase: 'Failed' });

  expect(testFailed.check(createEvidence(script, { isStrict: true }))).toBeUndefined();
});
