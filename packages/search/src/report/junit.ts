// Findings as JUnit's XML, which CI services read.
import { writeFileSync } from 'node:fs';
import { judge } from '../findings/verdict.js';
import type { Outcome } from '../runs/examine.js';
import { idOf } from '../runs/failure-id.js';
import type { Findings } from '../findings/findings.js';
import { ofTestSaid, ratesOf, wordsOf } from './words.js';

export function writeJunit(path: string, found: Findings, command: readonly string[]): void {
  const { findings, survived, unclear, missed, untried, similar, ofTest } = found;
  const outcomesOf = (isAccepted: boolean): readonly Outcome[] =>
    findings.flatMap((one) => (one.isAccepted === isAccepted ? [one.outcome, ...one.alike] : []));
  const ran = ({ failure, shown }: Outcome, content: string): string =>
    caseOf(idOf(failure), shown.lengthMs, content);
  const failed = outcomesOf(false).map((one) => ran(one, failureOf(one)));
  const left = [
    ...outcomesOf(true).map((one) => ran(one, skipped('the finding was accepted'))),
    ...unclear.map((one) => ran(one, skipped(`no clear answer: ${ratesOf(one)}`))),
    ...missed.map((one) => ran(one, skipped('the request did not come'))),
    ...untried.map((failure) => caseOf(idOf(failure), 0, skipped('there was no time for it'))),
    ...similar.map((failure) => caseOf(idOf(failure), 0, skipped('one like it was tried'))),
    ...ofTest.map((failure) => caseOf(idOf(failure), 0, skipped(ofTestSaid))),
  ];
  const { verdict, said } = judge(found);
  const error = `<error message="${escape(said)}"/>`;
  const errors = verdict === 'untested' ? [caseOf('enough was tried', 0, error)] : [];
  const cases = [...failed, ...survived.map((one) => ran(one, '')), ...left, ...errors];
  const name = escape(command.join(' '));
  writeFileSync(
    path,
    `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites>\n<testsuite name="${name}" tests="${cases.length}" failures="${failed.length}" skipped="${left.length}" errors="${errors.length}">\n${cases.join('')}</testsuite>\n</testsuites>\n`,
  );
}

function failureOf(outcome: Outcome): string {
  const output = outcome.shown.output.map(({ text }) => text).join('\n');
  return `<failure message="${escape(wordsOf(outcome).story)}">${escape(output)}</failure>`;
}

function skipped(why: string): string {
  return `<skipped message="${why}"/>`;
}

function caseOf(name: string, lengthMs: number, content: string): string {
  return `<testcase classname="corral try" name="${escape(name)}" time="${(lengthMs / 1000).toFixed(3)}">${content}</testcase>\n`;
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
