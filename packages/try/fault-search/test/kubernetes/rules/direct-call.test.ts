// Tests the rules for faults in a test's direct call of `Reconcile`, one condition at a time.
import { notObserved } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { Evidence } from '../../../src/classifier/rule.js';
import {
  requireControlRun,
  swallowedError,
  unrepeatableCall,
} from '../../../src/kubernetes/rules/direct-call.js';
import type { TestRun } from '../../../src/runs/test-run.js';
import { injectedError } from '../scripted-run.js';
import { createEvidence, fault, record, writeInvoice } from './evidence.js';

type Behavior = {
  /** Whether the claim exists in the end. */
  readonly hasClaim?: boolean;
  readonly invoiceCount?: number;
  /** The order's final status. */
  readonly status?: object;
  readonly fails?: boolean;
  readonly isPaused?: boolean;
  readonly isSwallowed?: boolean;
  readonly isDirect?: boolean;
  readonly hasManager?: boolean;
};

function recordCall(isFaulted: boolean, behavior: Behavior = {}): TestRun {
  const { hasClaim = true, isSwallowed = true, isDirect = true } = behavior;
  const pause = { afterWrites: 1, quietMs: 6_000, ...(isDirect && { reconcileCall: 1 }) };
  const options = { ...(isFaulted && { failure: fault }), ...(behavior.isPaused && { pause }) };
  return record((run) => {
    if (behavior.hasManager) run.watch();
    run.write('test', 'create', 'Order tea');
    run.reconcileCall = isDirect ? 1 : undefined;
    if (!run.write('operator', 'create', 'Claim a')) {
      Object.assign(run.requests.at(-1)!, { isErrorSwallowed: isSwallowed });
      if (hasClaim) run.write('operator', 'create', 'Claim a');
    }
    for (let i = 0; i < (behavior.invoiceCount ?? 1); i += 1) writeInvoice(run, 'create', i);
    if (behavior.status) run.write('operator', 'update', 'Order tea', { status: behavior.status });
    run.reconcileCall = undefined;
    if (behavior.fails) run.fail('unexpected objects');
    run.cleanUp('Order tea', 0);
  }, options);
}

function toEvidence(run: TestRun, repetitions: TestRun[] = [], controls: TestRun[] = []): Evidence {
  const baselines = [recordCall(false), ...controls];
  return createEvidence(() => undefined, { run, repetitions, baselines });
}

const loseRecording = (run: TestRun): TestRun => ({ ...run, objectChanges: notObserved('lost') });

describe('the guard against extra calls', () => {
  const diagnosis = { category: 'finding', message: 'Broken.' } as const;
  const guarded = requireControlRun({ name: 'a', check: () => diagnosis });

  it('urgently requests a run with extra calls and without the fault', () => {
    expect(guarded.check(toEvidence(recordCall(true)))?.next).toEqual({
      purpose: 'control',
      pause: { afterWrites: 1, quietMs: 6_000, reconcileCall: 1 },
      isUrgent: true,
    });
  });

  it('requests nothing if the fault hit no direct call', () => {
    expect(guarded.check(toEvidence(recordCall(true, { isDirect: false })))).toEqual(diagnosis);
  });

  it('requests nothing once that run exists', () => {
    const control = recordCall(false, { isPaused: true });

    expect(guarded.check(toEvidence(recordCall(true), [], [control]))).toEqual(diagnosis);
  });

  it('does not match if its rule does not', () => {
    const rule = requireControlRun({ name: 'a', check: () => undefined });

    expect(rule.check(toEvidence(recordCall(true)))).toBeUndefined();
  });
});

describe('the unrepeatableCall rule, when extra calls alone fail the test', () => {
  const control = recordCall(false, { isPaused: true, fails: true });
  const failed = recordCall(true, { fails: true });

  it.each([
    ['failed with the usual objects', failed, control, 'to-review'],
    ['failed and was not recorded', loseRecording(failed), control, 'to-review'],
    [
      'failed, although the other run was not recorded',
      failed,
      loseRecording(control),
      'to-review',
    ],
    ['passed with other objects', recordCall(true, { hasClaim: false }), control, 'to-review'],
    ['passed with the usual objects', recordCall(true), control, undefined],
    [
      'had its fault outside a direct call',
      recordCall(true, { fails: true, isDirect: false }),
      recordCall(false, { fails: true, isDirect: false, isPaused: true }),
      undefined,
    ],
  ])('judges a run that %s', (_, run, controlRun, category) => {
    expect(unrepeatableCall.check(toEvidence(run, [], [controlRun]))?.category).toBe(category);
  });
});

describe('the unrepeatableCall rule, when extra calls alone pass the test', () => {
  const control = recordCall(false, { isPaused: true, invoiceCount: 2 });

  it.each([
    ['as many duplicates as extra calls create', { invoiceCount: 2 }, control, 'to-review'],
    ['more duplicates', { invoiceCount: 3 }, control, undefined],
    [
      'duplicates that cannot be compared',
      { invoiceCount: 2 },
      loseRecording(control),
      'undecided',
    ],
    ['a missing object', { hasClaim: false }, loseRecording(control), undefined],
  ])('judges a run with %s', (_, behavior, controlRun, category) => {
    const evidence = toEvidence(recordCall(true, behavior), [], [controlRun]);

    expect(unrepeatableCall.check(evidence)?.category).toBe(category);
  });
});

describe('the swallowedError rule, when the test passes with extra calls', () => {
  const settled = recordCall(true, { isPaused: true });
  const damaged = recordCall(true, { hasClaim: false });

  it.each([
    ['fail the test', recordCall(true, { isPaused: true, fails: true })],
    ['repair nothing', recordCall(true, { isPaused: true, hasClaim: false })],
    ['are not recorded', loseRecording(settled)],
  ])('does not match if the extra calls %s', (_, paused) => {
    expect(swallowedError.check(toEvidence(damaged, [paused]))).toBeUndefined();
  });

  it.each([
    ['a harmless value in the same field', { message: 'retried' }],
    ['a difference in another field', { phase: 'Next' }],
  ])('reports the serious damage as repaired if the extra calls leave %s', (_, status) => {
    const run = recordCall(true, { status: { message: injectedError, reason: 'Retry' } });
    const paused = recordCall(true, { isPaused: true, status });

    expect(swallowedError.check(toEvidence(run, [paused]))?.differences).toMatchObject([
      { what: 'status.message' },
    ]);
  });

  it('asks for one repetition without extra calls', () => {
    expect([
      swallowedError.check(toEvidence(damaged, [settled])),
      swallowedError.check(toEvidence(damaged, [settled, damaged])),
    ]).toMatchObject([
      { occurrences: 1, next: { purpose: 'repetition' } },
      { occurrences: 2, next: undefined },
    ]);
  });

  it('matches a failed test even if its objects were not recorded', () => {
    const run = loseRecording(recordCall(true, { fails: true }));

    expect(swallowedError.check(toEvidence(run, [settled]))?.category).toBe('to-review');
  });

  it.each([
    ['Reconcile returned the error', recordCall(true, { hasClaim: false, isSwallowed: false }), []],
    ['a manager was running', recordCall(true, { hasClaim: false, hasManager: true }), []],
    ['a repetition shows no damage', damaged, [recordCall(true)]],
  ])('does not match if %s', (_, run, repetitions) => {
    expect(swallowedError.check(toEvidence(run, [settled, ...repetitions]))).toBeUndefined();
  });
});
