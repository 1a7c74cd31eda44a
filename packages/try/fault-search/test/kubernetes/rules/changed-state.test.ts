import { settledMs } from '@corral/fault-proxy/kubernetes';
import { describe, expect, it } from 'vitest';
import { changedState, minorChange } from '../../../src/kubernetes/rules/changed-state.js';
import { createEvidence, recordBaseline, recordFaulted, statusOperator } from './evidence.js';

describe('the minorChange rule, which detects differences in the final objects that may be harmless', () => {
  it('asks for a manual review when only a counter is higher with the fault', () => {
    const evidence = createEvidence(statusOperator({ attempts: 1 }, { attempts: 2 }));

    expect(minorChange.check(evidence)).toMatchObject({
      category: 'to-review',
      differences: [{ what: 'status.attempts' }],
    });
  });

  it('does not match when the phase differs as well as the counter', () => {
    const script = statusOperator({ attempts: 1, phase: 'Done' }, { attempts: 2, phase: 'Failed' });

    expect(minorChange.check(createEvidence(script))).toBeUndefined();
  });
});

describe('the changedState rule, which detects a fault that changes the final state of the objects', () => {
  const script = statusOperator({ phase: 'Done' }, { phase: 'Failed' });

  it('requests a second baseline run, because a single one cannot show which fields vary between runs', () => {
    const evidence = createEvidence(script, { baselines: [recordBaseline(script)] });

    expect(changedState.check(evidence)?.next).toEqual({ purpose: 'control', isUrgent: true });
  });

  it('requests a rerun with a short pause when the test ended before the objects had settled', () => {
    const run = recordFaulted((scripted) => {
      const cleanUp = scripted.cleanUp.bind(scripted);
      scripted.cleanUp = (object) => cleanUp(object, 0);
      script(scripted);
    });

    expect(changedState.check(createEvidence(script, { run }))?.next).toEqual({
      purpose: 'repetition',
      pause: { afterWrites: 1, quietMs: settledMs },
      isUrgent: true,
    });
  });

  it('requests one control run and two reruns with the fault before it reports a bug', () => {
    const initial = createEvidence(script);
    const controlled = {
      ...initial,
      baselines: [...initial.baselines, recordBaseline(script, 6_000)],
    };
    const repeated = { ...controlled, repetitions: [recordFaulted(script)] };
    const pausedRun = recordFaulted(script, 6_000);
    const confirmed = { ...repeated, repetitions: [...repeated.repetitions, pausedRun] };
    const pause = { afterWrites: 1, quietMs: 6_000 };

    expect(
      [initial, controlled, repeated].map((evidence) => changedState.check(evidence)?.next),
    ).toEqual([
      { purpose: 'control', pause },
      { purpose: 'repetition' },
      { purpose: 'repetition', pause },
    ]);
    expect(changedState.check(confirmed)).toMatchObject({
      category: 'finding',
      message: 'The operator did not recover: no object changed for 6 s.',
      run: pausedRun,
      occurrences: 3,
      next: undefined,
    });
  });

  it('says only that the final state differed, as long as no rerun has given the operator time to recover', () => {
    expect(changedState.check(createEvidence(script))?.message).toBe(
      'The final state of the objects differed.',
    );
  });

  it('ignores a difference that disappears when the test is paused to give the operator more time', () => {
    const repetitions = [recordFaulted(statusOperator({}, { phase: 'Done' }), 6_000)];

    expect(changedState.check(createEvidence(script, { repetitions }))).toBeUndefined();
  });

  it('does not match when the objects are the same with and without the fault', () => {
    expect(changedState.check(createEvidence(statusOperator({}, {})))).toBeUndefined();
  });
});
