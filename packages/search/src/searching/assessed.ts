// The outcome of a fault by all runs of its test so far, and by the examiner of its protocol where there is one.
import type { Subject, Trial } from '../plan/subject.js';
import { judgedAnew } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import type { Assessment } from '../runs/examiner.js';
import { formatRequestId } from '../runs/fault-id.js';
import type { SearchOptions } from './wishes.js';

type Wishes = Pick<SearchOptions, 'only' | 'isStrict'>;

/** A search looks at all its outcomes after each run. */
const known = new WeakMap<Trial, { readonly runs: number; readonly assessment: Assessment }>();

export function assessmentOf(
  subject: Subject,
  trial: Trial,
  wishes: Wishes,
): Assessment | undefined {
  const examiner = subject.choice?.examiner;
  const { outcome, repeats } = trial;
  if (examiner === undefined || outcome.verdict === 'missed') return undefined;
  const siblings = subject.trials
    .filter(
      (one) =>
        one !== trial && formatRequestId(one.outcome.failure) === formatRequestId(outcome.failure),
    )
    .map((one) => one.outcome.shown);
  const baselines = subject.references;
  const runs = repeats.length + siblings.length + baselines.length;
  const last = known.get(trial);
  if (last?.runs === runs) return last.assessment;
  const isNamed = wishes.only.length > 0;
  const isStrict = isNamed || wishes.isStrict === true;
  const faulted = [outcome.shown, ...repeats] as const;
  const assessment = examiner.assess({ faulted, baselines, siblings, isNamed, isStrict });
  known.set(trial, { runs, assessment });
  return assessment;
}

export function assessedOutcome(subject: Subject, trial: Trial, wishes: Wishes): Outcome {
  const outcome = judgedAnew(trial.outcome, subject.plain);
  const assessment = assessmentOf(subject, trial, wishes);
  if (assessment === undefined) return outcome;
  const { next, sightings = 0, ...rest } = assessment;
  if (outcome.failed > 0 || rest.harm === undefined) return { ...outcome, ...rest };
  // The first run has passed, and no baseline run shows the harm.
  const plainTries = subject.references.length;
  const counts = { failed: sightings, tries: 1 + trial.repeats.length, plainFailed: 0, plainTries };
  return { ...outcome, ...rest, ...counts, verdict: next === undefined ? 'broken' : 'unclear' };
}
