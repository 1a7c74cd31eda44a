// Tests how `npx nx trial-programs` and `npx nx trial-operators` evaluate the reports of
// `corral try`.
import { describe, expect, it } from 'vitest';
import { isSuccess, evaluateTrials, formatTrial } from '../../tools/programs/evaluate.js';
import type { TrialResult } from '../../tools/programs/evaluate.js';
import { toTrial } from '../../tools/programs/trial.js';
import type { Report, Trial } from '../../tools/programs/trial.js';

const fault = (kind: string): { id: string; kind: string } => ({ id: `Put a#1=${kind}`, kind });

function makeTrial(exitCode: number, report: Partial<Report>): Trial {
  const emptyReport = { findings: [], survived: [], unclear: [], missed: [], untried: [] };
  return toTrial({ verdict: 'survived', ...emptyReport, ...report }, exitCode, '1 s');
}

function makeTrialWithFinding(kind: string, ...similarKinds: string[]): Trial {
  return makeTrial(9, {
    verdict: 'broken',
    findings: [{ ...fault(kind), alike: similarKinds.map(fault) }],
  });
}

const survived = [fault('refused')];
const program = { exposedBy: ['answer-lost'] };

describe('evaluateTrials, given the report for the buggy program', () => {
  it.each([
    ['found', 'a finding of the expected fault kind', makeTrialWithFinding('answer-lost')],
    [
      'found',
      'the expected kind among the similar faults of a finding',
      makeTrialWithFinding('refused', 'answer-lost'),
    ],
    ['missed', 'a finding of another fault kind', makeTrialWithFinding('late-start')],
    [
      'missed',
      'the expected kind listed only for review',
      makeTrial(6, { toReview: [fault('answer-lost')] }),
    ],
  ])('returns "%s" for %s', (result, _, buggy) => {
    expect(evaluateTrials(program, buggy, makeTrial(0, { survived }))).toBe(result);
  });
});

describe('evaluateTrials, given the report for the fixed program', () => {
  const propagated = [fault('no-leader')];

  it.each([
    ['alarm', 'a finding', makeTrialWithFinding('refused')],
    ['unproven', 'a run with no injected faults', makeTrial(6, { verdict: 'untested' })],
    [
      'unproven',
      'a run with too few injected faults',
      makeTrial(6, { verdict: 'untested', survived }),
    ],
    [
      'unproven',
      'a run that propagated every error',
      makeTrial(0, { verdict: 'passed-up', passedUp: propagated }),
    ],
    [
      'found',
      'a run that survived some faults',
      makeTrial(0, { verdict: 'passed-up', passedUp: propagated, survived }),
    ],
  ])('returns "%s" for %s', (result, _, fixed) => {
    expect(evaluateTrials(program, makeTrialWithFinding('answer-lost'), fixed)).toBe(result);
  });

  it('`formatTrial` lists the number of faults with each outcome', () => {
    const trial = makeTrial(6, {
      verdict: 'untested',
      survived,
      passedUp: propagated,
      toReview: propagated,
      expected: propagated,
      undecided: [fault('watch-ended')],
    });
    expect(formatTrial(trial)).toBe(
      '1 survived; 1 to review; 1 propagated; 1 failed as expected; inconclusive: Put a#1=watch-ended; verdict untested, exit code 6',
    );
  });
});

it.each<[TrialResult[], number, boolean]>([
  [['found', 'not tried'], 0, true],
  [['missed'], 0, false],
  [['found', 'missed'], 1, true],
  [['found', 'unproven'], 1, false],
  [['found', 'alarm'], 1, false],
  [['found', 'aborted'], 1, false],
  [['not tried'], 0, false],
])('`isSuccess(%j)`, when %i misses are allowed, returns %s', (results, missedMax, expected) => {
  expect(isSuccess(results, missedMax)).toBe(expected);
});
