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

it('requests a rerun with a 32 s pause, to give the operator time to retry its failed write', () => {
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

it('requests a control run after a paused rerun fails, to check that the pause itself is harmless', () => {
  const evidence = createEvidence(script, { repetitions: [recordFaulted(script, 32_000)] });

  expect(wrongResult.check(evidence)?.next).toEqual({
    purpose: 'control',
    pause: { afterWrites: 1, quietMs: 6_000 },
  });
});

it('reports a bug when the test still fails after the operator was given 32 s to recover', () => {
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

it('reports the paused rerun instead of the first run when the two fail at different assertions', () => {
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

it('requests no second paused rerun if the first one was too short', () => {
  const evidence = createEvidence(script, { repetitions: [recordFaulted(script, 300)] });

  expect(wrongResult.check(evidence)?.next?.purpose).toBe('control');
});

it("reports the first run's differences, even if a repetition has none", () => {
  const repetition = recordFaulted(
    retryingOperator((run) => {
      run.now += 40_000;
      run.fail('too many calls');
    }),
  );

  expect(
    wrongResult.check(createEvidence(script, { repetitions: [repetition] }))?.differences,
  ).toMatchObject([{ key: 'Claim missing' }]);
});
