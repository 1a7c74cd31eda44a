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

it('asks for a pause that covers a requeue if the operator has not retried', () => {
  expect(wrongResult.check(createEvidence(script))?.next).toEqual({
    purpose: 'repetition',
    pause: { afterWrites: 1, quietMs: 32_000 },
  });
});

it('asks for a shorter pause if the operator has retried', () => {
  const retrying = retryingOperator((run, isFaulted) => isFaulted && run.fail('too late'));

  expect(wrongResult.check(createEvidence(retrying))?.next).toMatchObject({
    pause: { quietMs: 6_000 },
  });
});

it('asks for a paused baseline run once the paused repetition has failed', () => {
  const evidence = createEvidence(script, { repetitions: [recordFaulted(script, 32_000)] });

  expect(wrongResult.check(evidence)?.next).toEqual({
    purpose: 'control',
    pause: { afterWrites: 1, quietMs: 6_000 },
  });
});

it('reports the first run once both paused runs have been made', () => {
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

it('reports the paused run if it fails at another assertion', () => {
  const pausedRun = recordFaulted((run) => {
    script(run);
    run.fail('there is still no claim', 20);
  }, 32_000);

  expect(wrongResult.check(createEvidence(script, { repetitions: [pausedRun] }))?.run).toBe(
    pausedRun,
  );
});

it('asks for no pause if the test waits long enough by itself', () => {
  expect(wrongResult.check(createEvidence(stuckOperator(40_000)))).toMatchObject({
    category: 'finding',
    next: undefined,
  });
});
