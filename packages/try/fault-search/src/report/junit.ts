// The report as JUnit XML, which CI services read.
import { writeFileSync } from 'node:fs';
import type { Outcome } from '../classifier/outcome.js';
import { isNew, listOutcomes } from '../findings/findings.js';
import type { Finding, Findings, UntriedFault } from '../findings/findings.js';
import { explainVerdict } from '../findings/verdict.js';
import { formatLocation, summarizeFailure } from '../runs/failure-summary.js';
import { formatFaultId } from '../runs/fault-id.js';
import { getOutputLines } from '../runs/test-run.js';
import { formatDiff } from './differences.js';
import { formatReproduceCommand, isTimeoutOption } from './reproduce-command.js';
import type { CommandLine } from './reproduce-command.js';
import { describeEarlyEnd, listTriedRows, listUntriedRows } from './summary.js';
import type { TriedRow } from './summary.js';
import { formatTrace } from './trace.js';
import {
  describeExclusion,
  formatFaultAndTestCounts,
  describeSymptom,
  describeRule,
  findAdvice,
  formatTitle,
  getFaultWording,
} from './wording.js';

type TestCase = {
  readonly name: string;
  readonly lengthMs?: number;
  /** The XML element that reports the result. Undefined if the case passed, because the fault was survived. */
  readonly element?: 'failure' | 'error' | 'skipped';
  readonly message?: string;
  readonly text?: string;
};

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
};

/**
 * Writes a JUnit file with one test case for each fault. A finding becomes a failure, and a run that needs manual
 * review becomes an error. A survived fault passes, and any other is marked as skipped.
 * `command`, `options` and `variables` say how the search was started (see the type `CommandLine`).
 */
export function writeJunit(
  path: string,
  result: Findings,
  command: readonly string[],
  options: readonly string[] = [],
  variables: readonly string[] = [],
): void {
  const cases = listTestCases(result, { command, options, variables });
  const count = (element: TestCase['element']): number =>
    cases.filter((testCase) => testCase.element === element).length;
  // Add the path of the report file to the class name. Otherwise, GitLab would merge test cases from different
  // reports that have the same class and name.
  const file = `(${path.split('/').slice(-2).join('/')})`;
  // Leave the timeout out of the class name. CI services identify a case by its class, so the name must be stable.
  const classOptions = options.filter((option) => !isTimeoutOption(option));
  const className = escapeXml(['corral try', ...classOptions, '--', ...command, file].join(' '));
  const counts = `tests="${cases.length}" failures="${count('failure')}" skipped="${count('skipped')}" errors="${count('error')}"`;
  const lines = [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<testsuites>',
    `<testsuite name="${escapeXml(command.join(' '))}" ${counts}>`,
    ...cases.map((testCase) => formatTestCase(testCase, className)),
    '</testsuite>',
    '</testsuites>',
  ];
  writeFileSync(path, `${lines.join('\n')}\n`);
}

function listTestCases(result: Findings, commandLine: CommandLine): readonly TestCase[] {
  const { coverage, problems } = result;
  const toReview = result.toReview.filter(isNew);
  const { verdict, headline } = explainVerdict(result);
  const needsVerdictCase = verdict === 'untested' && (toReview.length === 0 || problems.length > 0);
  return [
    ...[...result.findings.filter(isNew), ...toReview].flatMap((finding) =>
      listFailedCases(finding, commandLine),
    ),
    ...listTriedRows(result).flatMap(listOtherCases),
    ...listUntriedRows(result).flatMap(({ reason, faults }) =>
      faults.map((fault) => skip(createCase(fault), `not tried: ${reason}`)),
    ),
    ...(coverage?.setAside ?? []).map((exclusion) =>
      skip({ name: exclusion.shown.test ?? 'the command' }, describeExclusion(exclusion)),
    ),
    ...(coverage?.unrun ?? []).map((test) =>
      skip({ name: test ?? 'the command' }, `not run: ${describeEarlyEnd(coverage)}`),
    ),
    ...(needsVerdictCase
      ? [{ name: 'enough was tried', element: 'error', message: headline } as const]
      : []),
    ...(verdict === 'empty' ? [skip({ name: 'this shard' }, headline)] : []),
  ];
}

function listFailedCases(finding: Finding, commandLine: CommandLine): readonly TestCase[] {
  const isFinding = finding.ranking.rank === 'finding';
  return listOutcomes(finding).map((outcome) => {
    const { shown: run, differences = [] } = outcome;
    const title = isFinding
      ? getFaultWording(outcome).description.replace(/[:.]$/, '')
      : 'To review';
    // Only the finding's main outcome gets the full explanation, because the rule's message describes that run.
    const explanation =
      outcome === finding.outcome
        ? [describeRule(finding), ...formatTrace(run, finding.ranking.proof), findAdvice(finding)]
        : [
            `${finding.ranking.evidence}: The cause is the same as in ${formatTitle(finding.outcome)} (${formatFaultAndTestCounts(finding)}).`,
          ];
    const lines = [
      ...explanation,
      formatLocation(summarizeFailure(run)),
      ...formatDiff(differences),
      `Reproduce: ${formatReproduceCommand(outcome, commandLine)}`,
      ...getOutputLines(run),
    ];
    return {
      ...createCase(outcome),
      element: isFinding ? 'failure' : 'error',
      message: `${title}: ${describeSymptom(outcome)}`,
      text: lines.filter(Boolean).join('\n'),
    };
  });
}

function listOtherCases({ category, label, outcomes, explain }: TriedRow): readonly TestCase[] {
  if (category === 'finding' || category === 'to-review') return [];
  if (category === 'survived') return outcomes.map(createCase);
  const prefix = category === 'passed-up' ? 'error propagated to the test' : label;
  return outcomes.map((outcome) =>
    skip(createCase(outcome), [prefix, explain?.(outcome)].filter(Boolean).join(': ')),
  );
}

/** Creates the test case for a fault. Its name has no explanatory text, because CI services identify a case by name. */
function createCase(item: Outcome | UntriedFault): TestCase {
  return {
    name: formatTitle(item, formatFaultId),
    lengthMs: 'shown' in item ? item.shown.lengthMs : 0,
  };
}

function skip(testCase: TestCase, message: string): TestCase {
  return { ...testCase, element: 'skipped', message };
}

function formatTestCase(testCase: TestCase, className: string): string {
  const { name, lengthMs = 0, element, message = '', text } = testCase;
  const end = text === undefined ? '/>' : `>${escapeXml(text)}</${element}>`;
  const content = element === undefined ? '' : `<${element} message="${escapeXml(message)}"${end}`;
  return `<testcase classname="${className}" name="${escapeXml(name)}" time="${(lengthMs / 1000).toFixed(3)}">${content}</testcase>`;
}

function escapeXml(text: string): string {
  // XML forbids most control characters, even in escaped form.
  return text
    .replace(/[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]|\p{Surrogate}/gu, '')
    .replace(/[&<>"]/g, (character) => entities[character] ?? character);
}
