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

describe('the passesWithPause rule, which detects a test that does not wait long enough for the operator', () => {
  it('asks for a manual review when the failed test passes in a rerun with a pause', () => {
    const evidence = createEvidence(stuck, { repetitions: [recordFaulted(startOrder, 32_000)] });

    expect(passesWithPause.check(evidence)).toMatchObject({
      category: 'to-review',
      run: { code: 1 },
    });
  });

  it('does not match when the test also fails in a rerun with a pause', () => {
    expect(passesWithPause.check(stillStuck)).toBeUndefined();
  });

  it('does not match when the test passes in a rerun without a pause', () => {
    const evidence = createEvidence(stuck, { repetitions: [recordFaulted(startOrder)] });

    expect(passesWithPause.check(evidence)).toBeUndefined();
  });
});

describe('the changedAfterFailure rule, which detects an operator that is still working when the test fails', () => {
  it('requests a rerun with a pause when the operator writes after the test has failed', () => {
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

  it("ignores writes from the test's own cleanup", () => {
    const evidence = createEvidence((run) => {
      stuck(run);
      run.cleanUp('Order tea');
    });

    expect(changedAfterFailure.check(evidence)).toBeUndefined();
  });
});

describe('the ineffectivePause rule, which detects a test that Corral was unable to pause', () => {
  it('asks for a manual review when the requested pause did not delay the test', () => {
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

describe('the failsWithPauseAlone rule, which detects a test that fails just because Corral paused it', () => {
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

  it('names the assertion that the pause causes to fail', () => {
    expect(checkWithControl((run) => run.fail('it is not pending', 3))).toMatchObject({
      category: 'to-review',
      message: expect.stringContaining('fail at order_test.go:3.') as string,
    });
  });

  describe('when the test fails in its cleanup with and without the fault', () => {
    const script: Script = (run) => {
      stuck(run);
      run.failure = { kind: 'assertion', message: 'timed out', phase: 'clean-up', at: run.now };
    };
    const repetitions = [recordFaulted(script, 32_000)];
    const baselines = [...stillStuck.baselines, recordBaseline(script, 6_000)];

    it('matches, even if the failure has no location', () => {
      expect(
        failsWithPauseAlone.check(createEvidence(script, { repetitions, baselines }))?.message,
      ).toContain('fail at its end.');
    });

    it.each([{ repetitions }, { baselines }])('needs both paused runs (%#)', (runs) => {
      expect(failsWithPauseAlone.check(createEvidence(script, runs))).toBeUndefined();
    });
  });

  it('does not match when the test tolerates the pause', () => {
    expect(checkWithControl(() => undefined)).toBeUndefined();
  });

  it('does not match when the pause makes only the cleanup fail', () => {
    const diagnosis = checkWithControl((run) => {
      run.failure = { kind: 'assertion', message: 'timed out', phase: 'clean-up', at: run.now };
    });

    expect(diagnosis).toBeUndefined();
  });
});

describe('the unfinishedState rule, which detects objects that may differ only because the test ended early', () => {
  const script = statusOperator({ phase: 'Done' }, { phase: 'Failed' });

  it('asks for a manual review when the test passes and could not be paused', () => {
    const repetitions = [recordFaulted(ignorePause(script), 6_000)];

    expect(unfinishedState.check(createEvidence(script, { repetitions }))).toMatchObject({
      category: 'to-review',
      occurrences: 2,
    });
  });

  it('does not match when the test was paused successfully', () => {
    const repetitions = [recordFaulted(script, 6_000)];

    expect(unfinishedState.check(createEvidence(script, { repetitions }))).toBeUndefined();
  });
});
