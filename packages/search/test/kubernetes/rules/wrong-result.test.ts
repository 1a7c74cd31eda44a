import { expect, it } from 'vitest';
import { wrongResult } from '../../../src/kubernetes/rules/wrong-result.js';
import {
  createEvidence,
  recordBaseline,
  recordFaulted,
  retryingOperator,
  stuckOperator,
} from './evidence.js';

const script = stuckOperator();

it('requests a rerun with a 32 s pause when the operator has not retried, to allow for a requeue', () => {
  expect(wrongResult.check(createEvidence(script))?.next).toEqual({
    purpose: 'repetition',
    pause: { afterWrites: 1, quietMs: 32_000 },
  });
});

it('requests a rerun with only a 6 s pause when the operator has already retried', () => {
  const retrying = retryingOperator((run, isFaulted) => isFaulted && run.fail('too late'));

  expect(wrongResult.check(createEvidence(retrying))?.next).toMatchObject({
    pause: { quietMs: 6_000 },
  });
});

it('requests a paused run without the fault after the paused run with the fault has failed', () => {
  const evidence = createEvidence(script, { repetitions: [recordFaulted(script, 32_000)] });

  expect(wrongResult.check(evidence)?.next).toEqual({
    purpose: 'control',
    pause: { afterWrites: 1, quietMs: 6_000 },
  });
});

it('reports a bug when pausing the test makes no difference, with or without the fault', () => {
  const evidence = createEvidence(script, {
    repetitions: [recordFaulted(script, 32_000)],
    baselines: [recordBaseline(script), recordBaseline(script, 6_000)],
  });

  expect(wrongResult.check(evidence)).toMatchObject({
    category: 'finding',
    message: 'The operator did not recover: no object changed for 32 s.',
    run: evidence.run,
    differences: [{ key: 'Claim missing' }],
    next: undefined,
  });
});

it('shows the paused rerun in the report when it fails at a different assertion than the first run', () => {
  const pausedRun = recordFaulted((run) => {
    script(run);
    run.fail('there is still no claim', 20);
  }, 32_000);

  expect(wrongResult.check(createEvidence(script, { repetitions: [pausedRun] }))?.run).toBe(
    pausedRun,
  );
});

it('reports a bug without a rerun when the test already waits long enough for the operator', () => {
  expect(wrongResult.check(createEvidence(stuckOperator(40_000)))).toMatchObject({
    category: 'finding',
    next: undefined,
  });
});
