// Findings as JUnit's XML, which CI services read.
import { writeFileSync } from 'node:fs';
import { verdictOf } from '../findings/verdict.js';
import { idOf } from '../runs/failure-id.js';
import type { Findings } from '../findings/findings.js';
import { wordsOf } from './words.js';

export function writeJunit(path: string, found: Findings, command: readonly string[]): void {
  const { findings, survived, unclear, missed, untried } = found;
  const broken = findings.filter(({ isAccepted }) => !isAccepted);
  const cases = [
    ...broken.flatMap(({ outcome, alike }) =>
      [outcome, ...alike].map((one) =>
        caseOf(
          idOf(one.failure),
          one.shown.lengthMs,
          `<failure message="${escape(wordsOf(one).story)}">${escape(one.shown.output.map(({ text }) => text).join('\n'))}</failure>`,
        ),
      ),
    ),
    ...survived.map(({ failure, shown }) => caseOf(idOf(failure), shown.lengthMs, '')),
    ...unclear.map(({ failure, shown }) =>
      caseOf(
        idOf(failure),
        shown.lengthMs,
        skipped('no clear answer, since it fails by itself, too'),
      ),
    ),
    ...missed.map(({ failure }) => caseOf(idOf(failure), 0, skipped('the request did not come'))),
    ...untried.map((failure) => caseOf(idOf(failure), 0, skipped('there was no time for it'))),
  ];
  const isUntested = verdictOf(found) === 'untested';
  if (isUntested)
    cases.push(caseOf('enough was tried', 0, '<error message="too little was tried"/>'));
  const failures = cases.filter((one) => one.includes('<failure')).length;
  const left = unclear.length + missed.length + untried.length;
  const name = escape(command.join(' '));
  writeFileSync(
    path,
    `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites>\n<testsuite name="${name}" tests="${cases.length}" failures="${failures}" skipped="${left}" errors="${isUntested ? 1 : 0}">\n${cases.join('')}</testsuite>\n</testsuites>\n`,
  );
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
