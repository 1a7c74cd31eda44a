// The lines that a search prints while it runs.
import { pluralize } from '@corral/kit';
import type { Subject, Trial } from '../plan/subject.js';
import { lineOfAside } from '../report/coverage.js';
import { describeFault } from '../report/words.js';
import { nameOf } from './session.js';
import type { Session } from './session.js';

const marks = { finding: '✗', 'to-review': '?', 'passed-up': '↑' };

/** Empty for one test of many that has nothing to tell: its first fault follows. */
export function lineOfBaseline({ plan }: Session, subject: Subject): string {
  const { aside, isRacy, plain, planned } = subject;
  const name = nameOf(subject);
  if (aside !== undefined) return `  - excluded: ${lineOfAside(aside)}\n`;
  const cases = planned.filter(({ depth }) => depth === 'case').length;
  if (isRacy) {
    const rate = `failed ${plain.failed} of ${plain.tries} runs without a fault`;
    return `${name} is flaky (${rate}), so Corral only reorders its requests; ${pluralize(cases, 'fault')} to try\n`;
  }
  if (plan.subjects.length > 1 || subject.requests.length === 0) return '';
  return `${name} passed ${pluralize(plain.tries, 'baseline run')}; ${pluralize(cases, 'fault')} to try\n`;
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
    : `tests: ${subjects.length - waiting.length} started, ${waiting.length} left; `;
  // The same split as in the report.
  const all = session.plan.left();
  const left = session.plan.needed(all).length;
  const similar = all.length > left ? `, plus ${all.length - left} similar` : '';
  const died = verdict === 'missed' && shown.code !== 0 ? ', the test failed before the fault' : '';
  const missed = verdict === 'missed' && shown.code === 0 ? ', not injected' : '';
  const whose = { application: '', test: ', sent by the test code', unknown: ', sender unknown' }[
    sender
  ];
  const name = isAlone ? '' : `${nameOf(subject)}: `;
  return `  ${mark} ${name}${describeFault(failure)}${died}${missed}${whose}   (${tests}faults: ${outcomes.length} tried, ${left} left${similar})\n`;
}
