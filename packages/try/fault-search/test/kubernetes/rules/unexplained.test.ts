import { notObserved } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import {
  failedRepetition,
  intermittentDifference,
  provokedError,
  unchangedState,
  unknownState,
} from '../../../src/kubernetes/rules/unexplained.js';
import type { Script } from '../scripted-run.js';
import {
  createEvidence,
  recordFaulted,
  retryingOperator,
  statusOperator,
  stuckOperator,
} from './evidence.js';

describe('the unchangedState rule, which handles a failed test whose objects look correct', () => {
  const script = retryingOperator((run, isFaulted) => isFaulted && run.fail('too many calls'));

  it('asks for a manual review when the objects are the same as without the fault', () => {
    expect(unchangedState.check(createEvidence(script))).toMatchObject({
      category: 'to-review',
      next: { purpose: 'repetition', pause: { quietMs: 6_000 } },
    });
  });

  it.each([
    [undefined, 'an event'],
    [1, 'the result of Reconcile'],
  ])('suggests what the test checks (direct call: %s)', (reconcileCall, example) => {
    const evidence = createEvidence((run) => {
      run.reconcileCall = reconcileCall;
      script(run);
    });

    expect(unchangedState.check(evidence)?.message).toContain(example);
  });

  it('does not match when the fault changes the objects', () => {
    expect(unchangedState.check(createEvidence(stuckOperator()))).toBeUndefined();
  });

  it.each([
    ['settled', 10_000, undefined],
    ['still changing', 0, 'to-review'],
  ])(
    'weighs a first run that differs and is %s against a paused run that does not',
    (_, timeoutMs, category) => {
      const run = recordFaulted(stuckOperator(timeoutMs));
      const repetitions = [recordFaulted(script, 6_000)];

      expect(unchangedState.check(createEvidence(script, { run, repetitions }))?.category).toBe(
        category,
      );
    },
  );

  it.each([
    ['differs', stuckOperator(10_000), 10_000, undefined],
    ['does not differ', script, 40_000, 'to-review'],
  ])(
    'weighs a failed paused run that %s against a first run that does not differ',
    (_, pausedScript, waitMs, category) => {
      const run = recordFaulted(
        retryingOperator((scripted) => {
          scripted.now += waitMs;
          scripted.fail('too many calls');
        }),
      );
      const repetitions = [recordFaulted(pausedScript, 6_000)];

      expect(unchangedState.check(createEvidence(script, { run, repetitions }))?.category).toBe(
        category,
      );
    },
  );

  it('does not match when the objects were not recorded', () => {
    const run = { ...recordFaulted(script), objectChanges: notObserved('the watch failed') };

    expect(unchangedState.check(createEvidence(script, { run }))).toBeUndefined();
  });
});

describe('the unknownState rule, which handles a failed test whose objects were not compared', () => {
  const script = retryingOperator((run, isFaulted) => isFaulted && run.fail('too many calls'));
  const lagged = { ...notObserved('the watch lagged'), isTransient: true };
  const recordAmbiguous = (operator: Script) =>
    recordFaulted((run) => {
      operator(run);
      Object.assign(run.requests.at(-1)!, { isSenderGuessed: true });
    });

  it.each([
    ['the watch has lagged', { ...recordFaulted(script), objectChanges: lagged }, 'to-review'],
    [
      'nothing can be recorded',
      { ...recordFaulted(script), objectChanges: notObserved('encrypted') },
      undefined,
    ],
    ['a sender is ambiguous', recordAmbiguous(script), 'to-review'],
    ['the objects seem to differ anyway', recordAmbiguous(stuckOperator()), undefined],
    ['the objects were compared', recordFaulted(script), undefined],
  ])('judges a run in which %s', (_, run, category) => {
    expect(unknownState.check(createEvidence(script, { run }))?.category).toBe(category);
  });

  it.each([
    ['has failed after a long wait', stuckOperator(40_000), undefined],
    ['has failed at once', stuckOperator(), 'to-review'],
    ['has passed', retryingOperator((run) => void (run.now += 40_000)), 'to-review'],
  ])('weighs a comparable repetition that %s', (_, repeated, category) => {
    const run = { ...recordFaulted(stuckOperator(40_000)), objectChanges: lagged };
    const repetitions = [run, recordFaulted(repeated)];

    expect(unknownState.check(createEvidence(script, { run, repetitions }))?.category).toBe(
      category,
    );
  });
});

describe('the provokedError rule, which detects an operator error that the test itself causes', () => {
  function logsError({ at = 20_000, isInBaseline = true }): Script {
    return (run) => {
      stuckOperator(40_000)(run);
      if (run.failure === undefined && !isInBaseline) return;
      run.outputAt = at;
      run.output.push('ERROR Reconciler error {"error": "the mock has no lease"}');
    };
  }

  it('asks for a manual review when the operator logs a late error that also occurs in runs without the fault', () => {
    expect(provokedError.check(createEvidence(logsError({})))?.category).toBe('to-review');
  });

  // The objects are unchanged from the fault at 30 ms until the final checks at 40,050 ms.
  it.each([
    [530, undefined],
    [531, 'to-review'],
    [40_049, 'to-review'],
    [40_050, undefined],
  ])('judges an error that is logged %i ms into the run', (at, category) => {
    const from = 100_000;
    const evidence = createEvidence((run) => {
      logsError({ at: from + at })(run);
      run.output.push('reconciling');
      if (run.failure !== undefined) run.output.push('err="another error"');
      run.overrides = { from };
    });

    expect(provokedError.check(evidence)?.category).toBe(category);
  });

  it.each([
    ['write', '409 Conflict', 31, undefined],
    ['write', '409 Conflict', 30, 'to-review'],
    ['write', '409 Conflict', 40_050, 'to-review'],
    ['write', 'taken', 31, 'to-review'],
    ['read', '404 Not Found', 31, 'to-review'],
  ] as const)('weighs a %s with the response "%s" at %i ms', (sort, answer, at, category) => {
    const evidence = createEvidence((run) => {
      logsError({})(run);
      run.requests.push({ ...run.requests[0]!, verb: 'update', sort, answer, at });
    });

    expect(provokedError.check(evidence)?.category).toBe(category);
  });

  it.each([
    ['is logged only in runs with the fault', { isInBaseline: false }],
    ['is only logged right after the fault', { at: 100 }],
  ])('ignores an error that %s', (_, options) => {
    expect(provokedError.check(createEvidence(logsError(options)))).toBeUndefined();
  });
});

describe('the failedRepetition rule, which detects a test that passes with a fault but fails in a rerun', () => {
  const passing = retryingOperator(() => undefined);

  it('asks for a manual review of the rerun that failed', () => {
    const repetitions = [recordFaulted(passing), recordFaulted(stuckOperator())];

    expect(failedRepetition.check(createEvidence(passing, { repetitions }))).toMatchObject({
      category: 'to-review',
      run: repetitions[1],
      occurrences: 1,
    });
  });

  it('does not match when the first run has failed too', () => {
    const repetitions = [recordFaulted(stuckOperator())];

    expect(
      failedRepetition.check(createEvidence(stuckOperator(), { repetitions })),
    ).toBeUndefined();
  });

  it('ignores a failure in a rerun that Corral paused', () => {
    const repetitions = [recordFaulted(stuckOperator(), 6_000)];

    expect(failedRepetition.check(createEvidence(passing, { repetitions }))).toBeUndefined();
  });

  it('counts a paused rerun as a failure when the operator shut down during it', () => {
    const stops: Script = (run) => {
      stuckOperator()(run);
      run.closeWatch(50);
    };
    const repetitions = [recordFaulted(stops, 6_000)];

    expect(failedRepetition.check(createEvidence(passing, { repetitions }))?.occurrences).toBe(1);
  });
});

describe('the intermittentDifference rule, which detects objects that differ in only some runs with the fault', () => {
  const harmful = statusOperator({ phase: 'Done' }, { phase: 'Failed' });
  const harmless = statusOperator({ phase: 'Done' }, { phase: 'Done' });
  const checkWithRepetitions = (...scripts: Script[]) => {
    const repetitions = scripts.map((script) => recordFaulted(script));
    return intermittentDifference.check(createEvidence(harmful, { repetitions }));
  };

  it('asks for a manual review when one rerun shows the difference and two do not', () => {
    expect(checkWithRepetitions(harmful, harmless, harmless)).toMatchObject({
      category: 'to-review',
      occurrences: 2,
      next: undefined,
    });
  });

  it('does not match when one rerun shows the difference and only one does not', () => {
    expect(checkWithRepetitions(harmful, harmless)).toBeUndefined();
  });

  it('does not match when no rerun shows the difference again', () => {
    expect(checkWithRepetitions(harmless, harmless)).toBeUndefined();
  });
});
