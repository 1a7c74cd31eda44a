// The lines that a search prints while it runs.
import { counted } from '@corral/kit';
import type { Subject, Trial } from '../plan/subject.js';
import { lineOfAside } from '../report/coverage.js';
import { idOf } from '../runs/failure-id.js';
import { nameOf } from './session.js';
import type { Session } from './session.js';

const marks = { finding: '✗', 'to-review': '?', 'passed-up': '↑' };

/** Empty for one test of many that has nothing to tell: its first fault follows. */
export function lineOfBaseline({ plan }: Session, subject: Subject): string {
  const { aside, isRacy, plain, planned } = subject;
  const name = nameOf(subject);
  if (aside !== undefined) return `  - set aside: ${lineOfAside(aside)}\n`;
  const cases = planned.filter(({ depth }) => depth === 'case').length;
  if (isRacy) {
    const rate = `failed ${plain.failed} of ${plain.tries} runs without a fault`;
    return `${name} is flaky (${rate}), so only the order of its requests is changed; ${counted(cases, 'fault')} to try\n`;
  }
  if (plan.subjects.length > 1 || subject.requests.length === 0) return '';
  return `${name} passed ${counted(plain.tries, 'baseline run')}; ${counted(cases, 'fault')} to try\n`;
}

export function lineOfTrial(session: Session, subject: Subject, trial: Trial): string {
  const { subjects, waiting } = session.plan;
  const outcomes = session.outcomes();
  const outcome = session.outcomesOf(subject)[subject.trials.indexOf(trial)] ?? trial.outcome;
  const { verdict, failure, shown, sender = 'application' } = outcome;
  const rank =
    outcome.failed === 0 || sender === 'test' ? undefined : session.ranker(outcomes)(outcome).rank;
  const isOpen = rank === 'finding' && verdict !== 'broken';
  const mark =
    rank === undefined
      ? verdict === 'survived' && sender === 'application'
        ? '✓'
        : '-'
      : isOpen
        ? '?'
        : marks[rank];
  const isAlone = subjects.length === 1;
  const tests = isAlone
    ? ''
    : `tests ${subjects.length - waiting.length} done, ${waiting.length} left; `;
  const left = session.plan.left().filter(({ planned }) => planned.depth === 'case').length;
  const died = verdict === 'missed' && shown.code !== 0 ? ', failed before the fault' : '';
  const whose = { application: '', test: ", the test's request", unknown: ', sender unknown' }[
    sender
  ];
  const name = isAlone ? '' : `${nameOf(subject)}: `;
  return `  ${mark} ${name}${idOf(failure)}${died}${whose}   (${tests}faults ${outcomes.length} done, ${left} left)\n`;
}
