// Tests how `npm run trial:programs` and `npm run trial:operators` evaluate the reports of
// `corral try`.
import { describe, expect, it } from 'vitest';
import { isSuccess, judge, textOf } from '../../tools/programs/judge.js';
import type { Result } from '../../tools/programs/judge.js';
import { trialOf } from '../../tools/programs/trial.js';
import type { Report, Trial } from '../../tools/programs/trial.js';

const fault = (kind: string): { id: string; kind: string } => ({ id: `Put a#1=${kind}`, kind });

function played(exitCode: number, report: Partial<Report>): Trial {
  const empty = { findings: [], survived: [], unclear: [], missed: [], untried: [] };
  return trialOf({ verdict: 'survived', ...empty, ...report }, exitCode, '1 s');
}

function broken(kind: string, ...alike: string[]): Trial {
  return played(9, { verdict: 'broken', findings: [{ ...fault(kind), alike: alike.map(fault) }] });
}

const survived = [fault('refused')];
const program = { exposedBy: ['answer-lost'] };

describe('the result for a planted bug', () => {
  it.each([
    ['found', 'a finding of the expected fault kind', broken('answer-lost')],
    [
      'found',
      'the expected kind among the similar faults of a finding',
      broken('refused', 'answer-lost'),
    ],
    ['missed', 'a finding of another fault kind', broken('late-start')],
    [
      'missed',
      'the expected kind listed only for review',
      played(6, { toReview: [fault('answer-lost')] }),
    ],
  ])('is "%s" with %s', (result, _, buggy) => {
    expect(judge(program, buggy, played(0, { survived }))).toBe(result);
  });
});

describe('the result for a fixed program', () => {
  const passedUp = [fault('no-leader')];

  it.each([
    ['alarm', 'a finding', broken('refused')],
    ['unproven', 'no fault injected', played(6, { verdict: 'untested' })],
    ['unproven', 'too few faults injected', played(6, { verdict: 'untested', survived })],
    ['unproven', 'every error propagated', played(0, { verdict: 'passed-up', passedUp })],
    ['found', 'some faults survived', played(0, { verdict: 'passed-up', passedUp, survived })],
  ])('is "%s" with %s', (result, _, fixed) => {
    expect(judge(program, broken('answer-lost'), fixed)).toBe(result);
  });

  it('lists the count of each outcome category in the summary', () => {
    const trial = played(6, { verdict: 'untested', survived, passedUp, toReview: passedUp });
    expect(textOf(trial)).toBe(
      '1 survived; 1 to review; 1 propagated; verdict untested, exit code 6',
    );
  });
});

it.each<[Result[], number, boolean]>([
  [['found', 'not tried'], 0, true],
  [['missed'], 0, false],
  [['found', 'missed'], 1, true],
  [['found', 'unproven'], 1, false],
  [['found', 'alarm'], 1, false],
  [['found', 'broke off'], 1, false],
  [['not tried'], 0, false],
])('isSuccess(%j) with %i misses allowed is %s', (results, missedMax, expected) => {
  expect(isSuccess(results, missedMax)).toBe(expected);
});
