// Tests which differences of a passed test count as lasting, and which run is requested to confirm them.
import { notObserved } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { Diagnosis, Evidence } from '../../src/classifier/rule.js';
import { changedState } from '../../src/kubernetes/rules/changed-state.js';
import { uncomparedObjects } from '../../src/kubernetes/rules/uncompared.js';
import type { TestRun } from '../../src/runs/test-run.js';
import {
  createEvidence,
  recordBaseline,
  recordFaulted,
  retryingOperator,
  stuckOperator,
  writeInvoice,
} from './rules/evidence.js';
import type { Script } from './scripted-run.js';

const pauseMs = 6_000;

/** The fields in `wrong` end up with an unusual value. A wrong `reason` is a minor difference. */
function operator(wrong: readonly string[] = [], thenDo?: Script): Script {
  return retryingOperator((run) => {
    const status = Object.fromEntries(
      ['phase', 'reason', 'zone'].map((field) => [field, wrong.includes(field) ? 'bad' : 'good']),
    );
    run.write('operator', 'update', 'Order tea', { status });
    writeInvoice(run, 'create', 1);
    thenDo?.(run);
  });
}

const faulted = (...wrong: string[]): TestRun => recordFaulted(operator(wrong));
const paused = (...wrong: string[]): TestRun => recordFaulted(operator(wrong), pauseMs);
const fail = (run: TestRun): TestRun => ({ ...run, code: 1 });
const lose = (run: TestRun): TestRun => ({ ...run, objectChanges: notObserved('lost') });
const recordBaselines = (count: number): TestRun[] =>
  Array.from({ length: count }, () => recordBaseline(operator()));
const pausedControl = recordBaseline(operator(), pauseMs);

/** Describes a run in which the requested pause had no effect. */
const cutShort = (run: TestRun): TestRun => ({ ...run, pause: pausedControl.pause });
const lagging = recordFaulted(retryingOperator(() => undefined));

const recreateInvoice: Script = (run) => {
  writeInvoice(run, 'delete', 1);
  writeInvoice(run, 'create', 2);
};

/** Moves the fault to the time at which the test's cleanup starts. */
function delayFault(run: TestRun): TestRun {
  const { at } = run.seen.at(-1)!;
  return {
    ...run,
    seen: run.seen.map((request) => (request.failure ? { ...request, at } : request)),
  };
}

function toEvidence(
  [run, ...repetitions]: readonly TestRun[],
  baselines = recordBaselines(3),
): Evidence {
  return createEvidence(operator(), { run: run!, repetitions, baselines });
}

function diagnose(runs: readonly TestRun[], baselines?: TestRun[]): Diagnosis | undefined {
  return changedState.check(toEvidence(runs, baselines));
}

describe('the reported differences', () => {
  it.each<[string, readonly TestRun[], readonly string[]]>([
    [
      'are those that all affected runs share',
      [faulted('phase', 'zone'), faulted('phase'), faulted('phase', 'zone')],
      ['status.phase'],
    ],
    [
      'start from the most frequent one',
      [faulted('phase', 'zone'), faulted('zone'), faulted('zone')],
      ['status.zone'],
    ],
    [
      'start from a serious one if a minor one is as frequent',
      [faulted('reason', 'zone'), faulted('reason'), faulted('zone')],
      ['status.zone'],
    ],
    [
      'start from a serious one that precedes an equally frequent minor one',
      [faulted('phase', 'reason'), faulted('reason'), faulted('phase')],
      ['status.phase'],
    ],
    [
      'keep an extra creation that the paused run lacks, but not a field that it has repaired',
      [recordFaulted(operator(['phase'], recreateInvoice)), paused()],
      ['created'],
    ],
    [
      'keep a duplicate that only one run has',
      [
        recordFaulted(operator(['phase'], (run) => writeInvoice(run, 'create', 2))),
        faulted(),
        faulted(),
      ],
      ['status.phase', 'created', 'objects'],
    ],
    [
      'include unfinished work until a pause was tried',
      [lagging],
      ['status.phase', 'status.reason', 'status.zone', 'objects'],
    ],
  ])('%s', (_, runs, expected) => {
    expect(diagnose(runs)?.differences?.map(({ what }) => what)).toEqual(expected);
  });

  it('are shown with the first run if the paused run has failed', () => {
    const run = faulted('phase');

    expect(diagnose([run, fail(paused('phase'))])).toMatchObject({ occurrences: 2, run });
  });

  it('are not confirmed by a repetition whose fault hit after the final checks', () => {
    expect(diagnose([faulted('phase'), delayFault(faulted('phase'))])?.occurrences).toBe(1);
  });
});

describe('the next run', () => {
  it('lets the operator recover only if some difference is not an extra creation', () => {
    const findNext = (...wrong: string[]): unknown =>
      diagnose([recordFaulted(operator(wrong, recreateInvoice))])?.next;

    expect(findNext()).toEqual({ purpose: 'repetition' });
    expect(findNext('phase')).toMatchObject({ purpose: 'control', pause: { quietMs: pauseMs } });
  });

  it('has no pause if a pause had no effect', () => {
    expect(diagnose([faulted('phase'), cutShort(faulted('phase'))])?.next).toEqual({
      purpose: 'repetition',
    });
  });

  it('still has a long pause after a run with a short one', () => {
    const runs = [faulted('phase'), recordFaulted(operator(['phase']), 300)];

    expect(diagnose(runs, [...recordBaselines(3), pausedControl])?.next).toMatchObject({
      purpose: 'repetition',
      pause: { quietMs: pauseMs },
    });
  });

  it('is a baseline run until there are six, if one repetition lacks the difference', () => {
    const runs = [faulted('phase'), faulted(), faulted('phase'), paused('phase')];
    const findNext = (count: number): unknown =>
      diagnose(runs, [...recordBaselines(count - 1), pausedControl])?.next;

    expect([findNext(5), findNext(6)]).toEqual([{ purpose: 'control' }, undefined]);
  });

  it('is none once the difference is confirmed, however many repetitions were not recorded', () => {
    const lost = [1, 2, 3].map(() => lose(faulted()));
    const runs = [faulted('phase'), faulted('phase'), paused('phase'), ...lost];

    expect(diagnose(runs, [...recordBaselines(3), pausedControl])).toMatchObject({
      category: 'finding',
      next: undefined,
    });
  });
});

describe('the uncompared-objects rule', () => {
  const control = { purpose: 'control', isUrgent: true };
  const lostBaselines = (count: number): TestRun[] => recordBaselines(count).map(lose);

  it.each([
    ['two baseline runs were not recorded', faulted(), lostBaselines(2), control],
    ['three baseline runs were not recorded', faulted(), lostBaselines(3), undefined],
    ['the faulted run was not recorded either', lose(faulted()), lostBaselines(1), undefined],
    [
      'the fault was late, and two baseline runs were recorded',
      delayFault(recordFaulted(operator([], (run) => writeInvoice(run, 'create', 2)))),
      [...lostBaselines(2), ...recordBaselines(2)],
      control,
    ],
    [
      'the fault was late, and three baseline runs were recorded',
      delayFault(recordFaulted(operator([], (run) => writeInvoice(run, 'create', 2)))),
      [...lostBaselines(1), ...recordBaselines(3)],
      undefined,
    ],
    [
      'the fault was late, and no baseline run was recorded',
      delayFault(faulted()),
      lostBaselines(1),
      control,
    ],
  ])('decides on another baseline run if %s', (_, run, baselines, next) => {
    expect(uncomparedObjects.check(toEvidence([run], baselines))).toMatchObject({
      category: 'undecided',
      next,
    });
  });

  it('needs no second baseline run if the test cannot wait for the operator', () => {
    expect(
      uncomparedObjects.check(toEvidence([lagging, cutShort(lagging)], recordBaselines(1))),
    ).toMatchObject({ category: 'undecided', next: undefined });
  });

  it.each([
    ['the usual', 1, undefined],
    ['an extra', 2, 'undecided'],
  ])(
    'judges a repaired state by the paused run, which has %s unconfirmed delete',
    (_, count, category) => {
      const doubtCleanup = (run: TestRun, deleteCount: number): TestRun => {
        const deletes = Array.from({ length: deleteCount }, () => ({
          ...run.seen.at(-1)!,
          isSenderUnconfirmed: true,
        }));
        return { ...run, seen: [...run.seen.slice(0, -1), ...deletes] };
      };
      const runs = [doubtCleanup(faulted('phase'), 1), doubtCleanup(paused(), count)];

      expect(uncomparedObjects.check(toEvidence(runs))?.category).toBe(category);
    },
  );

  it('does not match a failed test', () => {
    const run = lose(recordFaulted(stuckOperator()));

    expect(uncomparedObjects.check(toEvidence([run]))).toBeUndefined();
  });
});
