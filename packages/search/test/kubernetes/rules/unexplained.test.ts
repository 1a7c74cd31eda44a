import { describe, expect, it } from 'vitest';
import {
  failedRepetition,
  intermittentDifference,
  provokedError,
  unchangedState,
} from '../../../src/kubernetes/rules/unexplained.js';
import type { Script } from '../scripted-run.js';
import {
  createEvidence,
  recordFaulted,
  retryingOperator,
  statusOperator,
  stuckOperator,
} from './evidence.js';

describe('unchangedState', () => {
  const script = retryingOperator((run, isFaulted) => isFaulted && run.fail('too many calls'));

  it('matches a failed test whose objects equal those of the baseline runs', () => {
    expect(unchangedState.check(createEvidence(script))).toMatchObject({
      category: 'to-review',
      next: { purpose: 'repetition', pause: { quietMs: 6_000 } },
    });
  });

  it('does not match if the objects differ', () => {
    expect(unchangedState.check(createEvidence(stuckOperator()))).toBeUndefined();
  });

  it('does not match if the objects are unknown', () => {
    const run = { ...recordFaulted(script), changes: undefined };

    expect(unchangedState.check(createEvidence(script, { run }))).toBeUndefined();
  });
});

describe('provokedError', () => {
  function logsError({ at = 20_000, isInBaseline = true }): Script {
    return (run) => {
      stuckOperator(40_000)(run);
      if (run.failure === undefined && !isInBaseline) return;
      run.outputAt = at;
      run.output.push('ERROR Reconciler error {"error": "the mock has no lease"}');
    };
  }

  it('matches an error that is still logged late, and that baseline runs log too', () => {
    expect(provokedError.check(createEvidence(logsError({})))?.category).toBe('to-review');
  });

  it.each([
    ['only faulted runs log', { isInBaseline: false }],
    ['is only logged right after the fault', { at: 100 }],
  ])('ignores an error that %s', (_, options) => {
    expect(provokedError.check(createEvidence(logsError(options)))).toBeUndefined();
  });
});

describe('failedRepetition', () => {
  const passing = retryingOperator(() => undefined);

  it('reports the repetition that failed', () => {
    const repetitions = [recordFaulted(passing), recordFaulted(stuckOperator())];

    expect(failedRepetition.check(createEvidence(passing, { repetitions }))).toMatchObject({
      category: 'to-review',
      run: repetitions[1],
      occurrences: 1,
    });
  });

  it('ignores a paused repetition that failed', () => {
    const repetitions = [recordFaulted(stuckOperator(), 6_000)];

    expect(failedRepetition.check(createEvidence(passing, { repetitions }))).toBeUndefined();
  });

  it('counts a paused repetition in which the operator stopped', () => {
    const stops: Script = (run) => {
      stuckOperator()(run);
      run.closeWatch(50);
    };
    const repetitions = [recordFaulted(stops, 6_000)];

    expect(failedRepetition.check(createEvidence(passing, { repetitions }))?.occurrences).toBe(1);
  });
});

describe('intermittentDifference', () => {
  const harmful = statusOperator({ phase: 'Done' }, { phase: 'Failed' });
  const harmless = statusOperator({ phase: 'Done' }, { phase: 'Done' });
  const checkWithRepetitions = (...scripts: Script[]) => {
    const repetitions = scripts.map((script) => recordFaulted(script));
    return intermittentDifference.check(createEvidence(harmful, { repetitions }));
  };

  it('matches a difference that recurs, but that two repetitions lack', () => {
    expect(checkWithRepetitions(harmful, harmless, harmless)).toMatchObject({
      category: 'to-review',
      occurrences: 2,
      next: undefined,
    });
  });

  it('tolerates one repetition without the difference', () => {
    expect(checkWithRepetitions(harmful, harmless)).toBeUndefined();
  });

  it('attributes a difference that never recurs to chance', () => {
    expect(checkWithRepetitions(harmless, harmless)).toBeUndefined();
  });
});
