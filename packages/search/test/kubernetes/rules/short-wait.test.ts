import { describe, expect, it } from 'vitest';
import {
  changedAfterFailure,
  failsWithPauseAlone,
  ineffectivePause,
  passesWithPause,
  unfinishedState,
} from '../../../src/kubernetes/rules/short-wait.js';
import type { Script } from '../scripted-run.js';
import {
  createEvidence,
  recordBaseline,
  recordFaulted,
  startOrder,
  statusOperator,
  stuckOperator,
} from './evidence.js';

const stuck = stuckOperator();
const stillStuck = createEvidence(stuck, { repetitions: [recordFaulted(stuck, 32_000)] });

function ignorePause(script: Script): Script {
  return (run) => {
    run.read = () => undefined;
    script(run);
  };
}

describe('passesWithPause', () => {
  it('matches if the paused repetition passes', () => {
    const evidence = createEvidence(stuck, { repetitions: [recordFaulted(startOrder, 32_000)] });

    expect(passesWithPause.check(evidence)?.category).toBe('to-review');
  });

  it('does not match if the paused repetition fails', () => {
    expect(passesWithPause.check(stillStuck)).toBeUndefined();
  });

  it('does not match if a repetition passes without a pause', () => {
    const evidence = createEvidence(stuck, { repetitions: [recordFaulted(startOrder)] });

    expect(passesWithPause.check(evidence)).toBeUndefined();
  });
});

describe('changedAfterFailure', () => {
  it('matches if the operator writes after the failure, and asks for a pause', () => {
    const evidence = createEvidence((run) => {
      stuck(run);
      if (run.failure !== undefined) run.write('operator', 'create', 'Claim a');
    });

    expect(changedAfterFailure.check(evidence)).toMatchObject({
      category: 'to-review',
      message: expect.stringContaining('still changing 10 ms later') as string,
      next: { purpose: 'repetition', pause: { quietMs: 6_000 } },
    });
  });

  it("ignores the test's cleanup", () => {
    const evidence = createEvidence((run) => {
      stuck(run);
      run.cleanUp('Order tea');
    });

    expect(changedAfterFailure.check(evidence)).toBeUndefined();
  });
});

describe('ineffectivePause', () => {
  it('matches if the pause did not delay the test', () => {
    const repetitions = [recordFaulted(ignorePause(stuck), 32_000)];

    expect(ineffectivePause.check(createEvidence(stuck, { repetitions }))?.category).toBe(
      'to-review',
    );
  });

  it.each([
    ['before a pause was tried', createEvidence(stuck)],
    ['if the pause delayed the test', stillStuck],
  ])('does not match %s', (_, evidence) => {
    expect(ineffectivePause.check(evidence)).toBeUndefined();
  });
});

describe('failsWithPauseAlone', () => {
  const checkWithControl = (endControl: Script) => {
    const control = recordBaseline((run) => {
      stuck(run);
      endControl(run);
    }, 6_000);
    return failsWithPauseAlone.check({
      ...stillStuck,
      baselines: [...stillStuck.baselines, control],
    });
  };

  it('names the assertion that fails in the paused baseline run', () => {
    expect(checkWithControl((run) => run.fail('it is not pending', 3))).toMatchObject({
      category: 'to-review',
      message: expect.stringContaining('fail at order_test.go:3.') as string,
    });
  });

  it('does not match if the paused baseline run passes', () => {
    expect(checkWithControl(() => undefined)).toBeUndefined();
  });

  it('does not match if only the cleanup of the paused baseline run fails', () => {
    const diagnosis = checkWithControl((run) => {
      run.failure = { kind: 'assertion', message: 'timed out', phase: 'clean-up', at: run.now };
    });

    expect(diagnosis).toBeUndefined();
  });
});

describe('unfinishedState', () => {
  const script = statusOperator({ phase: 'Done' }, { phase: 'Failed' });

  it('matches a passed test whose pause did not delay it', () => {
    const repetitions = [recordFaulted(ignorePause(script), 6_000)];

    expect(unfinishedState.check(createEvidence(script, { repetitions }))).toMatchObject({
      category: 'to-review',
      occurrences: 2,
    });
  });

  it('does not match if the pause delayed the test', () => {
    const repetitions = [recordFaulted(script, 6_000)];

    expect(unfinishedState.check(createEvidence(script, { repetitions }))).toBeUndefined();
  });
});
