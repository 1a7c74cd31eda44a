import { expect, it } from 'vitest';
import { testFailed } from '../../../src/kubernetes/rules/test-failed.js';
import { createEvidence, statusOperator, stuckOperator } from './evidence.js';

it('reports a failed test with its differences in strict mode, and asks for no pause', () => {
  const diagnosis = testFailed.check(createEvidence(stuckOperator(), { isStrict: true }));

  expect(diagnosis).toMatchObject({ category: 'finding', differences: [{ key: 'Claim missing' }] });
  expect(diagnosis?.next).toBeUndefined();
});

it('does not match outside strict mode', () => {
  expect(testFailed.check(createEvidence(stuckOperator()))).toBeUndefined();
});

it('does not match a passed test', () => {
  const script = statusOperator({ phase: 'Done' }, { phase: 'Failed' });

  expect(testFailed.check(createEvidence(script, { isStrict: true }))).toBeUndefined();
});
