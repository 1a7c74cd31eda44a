// Findings as JUnit's XML, which CI services read.
import { writeFileSync } from 'node:fs';
import { assertionOf, placeOf } from '../findings/assertion.js';
import { outcomesOf } from '../findings/findings.js';
import type { Finding, Findings, Untried } from '../findings/findings.js';
import { isFresh, judge } from '../findings/verdict.js';
import { getOutputLines } from '../runs/test-run.js';
import { isSuspect } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import { againWith } from './again.js';
import type { Origin } from './again.js';
import { briefly, lineOfAside, whyUnfinished } from './coverage.js';
import { diffOf } from './differences.js';
import {
  harmOf,
  labelOf,
  ofTestSaid,
  ratesOf,
  unattributedSaid,
  whyMissed,
  wordsOf,
} from './words.js';

type Case = {
  readonly name: string;
  readonly lengthMs?: number;
  /** Undefined for one that was survived. */
  readonly element?: 'failure' | 'error' | 'skipped';
  readonly message?: string;
  readonly text?: string;
};

/** A finding is a failure, a run to review an error, and a passed-up error is skipped. See `Origin` for the last three. */
export function writeJunit(
  path: string,
  found: Findings,
  command: readonly string[],
  options: readonly string[] = [],
  variables: readonly string[] = [],
): void {
  const cases = casesOf(found, { command, options, variables });
  const count = (element: Case['element']): number =>
    cases.filter((one) => one.element === element).length;
  // GitLab keeps one case of each class and name, also of several files, whose commands may be the same.
  const file = `(${path.split('/').slice(-2).join('/')})`;
  const className = escape(['corral try', ...options, '--', ...command, file].join(' '));
  const counts = `tests="${cases.length}" failures="${count('failure')}" skipped="${count('skipped')}" errors="${count('error')}"`;
  writeFileSync(
    path,
    `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites>\n<testsuite name="${escape(command.join(' '))}" ${counts}>\n${cases.map((one) => xmlOf(one, className)).join('')}</testsuite>\n</testsuites>\n`,
  );
}

function casesOf(found: Findings, origin: Origin): readonly Case[] {
  const { findings, toReview, passedUp, survived, unclear, missed, coverage } = found;
  const ran = (one: Outcome): Case => ({ name: labelOf(one), lengthMs: one.shown.lengthMs });
  const skipped = (one: Case, message: string): Case => ({ ...one, element: 'skipped', message });
  const unrun = (all: readonly Untried[], message: string): readonly Case[] =>
    all.map((one) => skipped({ name: labelOf(one) }, message));
  const failed = (element: 'failure' | 'error') => (finding: Finding) =>
    outcomesOf(finding).map((one): Case => {
      if (finding.isAccepted) return skipped(ran(one), 'accepted in corral-try.json');
      const what = element === 'error' ? 'To review' : wordsOf(one).story.replace(/[:.]$/, '');
      const message = `${what}: ${harmOf(one)}`;
      return { ...ran(one), element, message, text: evidenceOf(one, finding, origin) };
    });
  const { verdict, said } = judge(found);
  const isUnsaid = verdict === 'untested' && (!toReview.some(isFresh) || found.problems.length > 0);
  return [
    ...findings.flatMap(failed('failure')),
    ...toReview.flatMap(failed('error')),
    ...survived.map(ran),
    ...found.unattributed.map((one) => skipped(ran(one), unattributedSaid)),
    ...passedUp.map((one) =>
      skipped(ran(one), `error propagated to the test: ${briefly(one.shown)}`),
    ),
    ...unclear
      .filter((one) => !isSuspect(one))
      .map((one) => skipped(ran(one), `inconclusive: ${ratesOf(one)}`)),
    ...missed.map((one) => skipped(ran(one), whyMissed(one))),
    ...unrun(found.untried, `not tried: ${whyUnfinished(coverage)}`),
    ...unrun(found.similar, 'not tried: a similar request has priority'),
    ...unrun(found.ofTest, ofTestSaid),
    ...(coverage?.setAside ?? []).map((one) =>
      skipped({ name: one.shown.test ?? 'the command' }, lineOfAside(one)),
    ),
    ...(coverage?.unrun ?? []).map((test) =>
      skipped({ name: test ?? 'the command' }, `not run: ${whyUnfinished(coverage)}`),
    ),
    ...(isUnsaid ? [{ name: 'enough was tried', element: 'error', message: said } as const] : []),
  ];
}

function evidenceOf(outcome: Outcome, { ranking }: Finding, origin: Origin): string {
  const assertion = assertionOf(outcome.shown);
  const again = `Reproduce: ${againWith(outcome, origin)}`;
  const lines = [
    ranking.said,
    placeOf(assertion) ?? '',
    ...diffOf(outcome.differences ?? []),
    again,
    ...getOutputLines(outcome.shown),
  ];
  return lines.filter((line) => line !== '').join('\n');
}

function xmlOf(
  { name, lengthMs = 0, element, message = '', text }: Case,
  className: string,
): string {
  const end = text === undefined ? '/>' : `>${escape(text)}</${element}>`;
  const content = element === undefined ? '' : `<${element} message="${escape(message)}"${end}`;
  return `<testcase classname="${className}" name="${escape(name)}" time="${(lengthMs / 1000).toFixed(3)}">${content}</testcase>\n`;
}

function escape(text: string): string {
  const marks: Readonly<Record<string, string>> = {
    '&': '&amp;',
    '<': '&lt;',
    '>': '&gt;',
    '"': '&quot;',
  };
  // XML has no characters for most controls, not even escaped ones.
  return text
    .replace(/[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]|\p{Surrogate}/gu, '')
    .replace(/[&<>"]/g, (one) => marks[one] ?? one);
}
