// The report that `corral try` prints: the findings, the most suspicious other runs, and a summary of the rest.
import { editDistance, pluralize } from '@corral/kit';
import type { Outcome } from '../classifier/outcome.js';
import { isNew } from '../findings/findings.js';
import type { Finding, Findings } from '../findings/findings.js';
import { countTried, explainVerdict } from '../findings/verdict.js';
import { formatLocation, summarizeFailure } from '../runs/failure-summary.js';
import { wasTargetSent } from '../runs/test-run.js';
import { diffHeading, formatDiff } from './differences.js';
import { formatReproduceCommand } from './reproduce-command.js';
import type { CommandLine } from './reproduce-command.js';
import { describeCoverage, formatSenderAdvice, listTriedRows, listUntriedRows } from './summary.js';
import type { TriedRow } from './summary.js';
import { createTestSnippet } from './test-snippet.js';
import { explainNotation, formatTrace, shortTrace } from './trace.js';
import {
  describeRunResult,
  describeExclusion,
  formatFaultAndTestCounts,
  describeSymptom,
  describeOccurrence,
  describeRates,
  describeRule,
  describeSource,
  explainFinding,
  formatTitle,
  getFaultWording,
} from './wording.js';

/** If there are more findings than this, they do not fit on a screen, so the report starts with a list of them. */
const findingsWithoutListMax = 3;
const runsToReviewMax = 5;
const listItemsMax = 5;
const similarNamesMax = 3;

/** The categories whose faults the summary lists one by one. For other categories, it only shows a count. */
const itemizedCategories = new Set<TriedRow['category']>([
  'accepted',
  'inconclusive',
  'skipped',
  'unattributed',
]);

/**
 * Returns the text report. `command`, `options` and `variables` say how the search was started. They are used to
 * print the commands that reproduce each finding.
 */
export function renderFindings(
  result: Findings,
  command: readonly string[],
  options: readonly string[] = [],
  variables: readonly string[] = [],
): string {
  const commandLine = { command, options, variables };
  const findings = result.findings.filter(isNew);
  const index = findings.map(
    ({ outcome, ranking }) => `  ✗ ${ranking.evidence}: ${formatTitle(outcome)}`,
  );
  const paragraphs = [
    [explainVerdict(result).headline],
    findings.length > findingsWithoutListMax ? index : [],
    ...findings.flatMap((finding) => formatFinding(finding, commandLine)),
    ...formatRunsToReview(result.toReview.filter(isNew), commandLine),
    formatSummary(result, command),
  ];
  return paragraphs
    .filter((lines) => lines.length > 0)
    .map((lines) => `${lines.join('\n')}\n`)
    .join('\n');
}

type Paragraph = readonly string[];

function formatFinding(finding: Finding, commandLine: CommandLine): readonly Paragraph[] {
  const { outcome, alike, ranking } = finding;
  const { failure: fault, shown: run, differences = [] } = outcome;
  const request = fault.name === '' ? [] : [`  ${fault.name}   (${describeOccurrence(fault)})`];
  const notes = explainNotation(run).map((note) => `  (${note})`);
  const others = alike.map((other) => formatTitle(other));
  return [
    [`✗ ${describeRule(finding)}`, ...indent(formatTestResult(outcome))],
    indent(formatSection(diffHeading, formatDiff(differences))),
    indent([getFaultWording(outcome).description, ...request]),
    [...formatTrace(run, ranking.proof), ...indent(notes)],
    indent([
      ...explainFinding(finding),
      ...formatSection(`Found by ${formatFaultAndTestCounts(finding)}. The others:`, limit(others)),
      `Reproduce:  ${formatReproduceCommand(outcome, commandLine)}`,
      ...formatSnippet(outcome, commandLine.command),
    ]),
  ];
}

function formatTestResult(outcome: Outcome): Paragraph {
  const summary = summarizeFailure(outcome.shown);
  const location = formatLocation(summary);
  const details = [
    ...summary.tests.map((test) => `${outcome.shown.code === 0 ? 'test' : 'failed'}: ${test}`),
    ...(location === undefined ? [] : [`at ${location}`]),
    ...summary.message,
  ];
  return [
    `Your test ${describeRunResult(outcome)}${details.length > 0 ? ':' : ''}`,
    ...indent(details),
  ];
}

function formatSnippet({ failure, shown }: Outcome, command: readonly string[]): Paragraph {
  const { heading = '', lines = [] } = createTestSnippet(failure, command, shown) ?? {};
  return lines.length === 1 ? [`${heading}:  ${lines[0]}`] : formatSection(`${heading}:`, lines);
}

function formatRunsToReview(
  toReview: readonly Finding[],
  commandLine: CommandLine,
): readonly Paragraph[] {
  if (toReview.length === 0) return [];
  const entries = toReview.slice(0, runsToReviewMax).map((entry) => {
    const { outcome, alike, ranking } = entry;
    const extent = alike.length === 0 ? '' : `   (one of ${formatFaultAndTestCounts(entry)})`;
    return [
      `? ${describeRule(entry)}`,
      ...indent([
        formatTitle(outcome) + extent,
        describeSymptom(outcome),
        ...describeSource(entry),
      ]),
      ...formatTrace(outcome.shown, ranking.proof, shortTrace),
      `  ${describeRates(outcome)}`,
      `  Reproduce:  ${formatReproduceCommand(outcome, commandLine)}`,
    ];
  });
  const omitted = toReview.length - entries.length;
  return [
    ['To review (once reviewed, --accept marks them as known):'],
    ...entries,
    omitted > 0
      ? [`? and ${pluralize(omitted, 'more run')} to review (-o json and --html list all)`]
      : [],
  ];
}

function formatSummary(result: Findings, command: readonly string[]): Paragraph {
  const tried = countTried(result);
  const [firstMiss] = result.missed;
  const exclusions = result.coverage?.setAside.filter(({ reason }) => reason !== 'skipped') ?? [];
  return [
    ...formatSection(
      `${pluralize(tried, 'fault')} tried:`,
      listTriedRows(result).flatMap((row) => formatRow(row, String(tried).length)),
    ),
    ...(firstMiss !== undefined && result.missed.length === tried ? suggestNames(firstMiss) : []),
    ...listUntriedRows(result).map(
      ({ reason, faults }) => `${pluralize(faults.length, 'fault')} not tried: ${reason}`,
    ),
    ...formatSection('Excluded tests:', limit(exclusions.map(describeExclusion))),
    ...describeCoverage(result),
    ...formatSenderAdvice(result, command).map((line, i) => (i === 0 ? line : `    ${line}`)),
  ];
}

function formatRow(row: TriedRow, countWidth: number): Paragraph {
  const { category, mark, label, outcomes, explain } = row;
  const heading = `${mark} ${String(outcomes.length).padStart(countWidth)} ${label}`;
  if (category === 'survived') {
    return [`${heading}: ${tally(outcomes.map(({ failure }) => failure.kind)).join(', ')}`];
  }
  if (category === 'missed') {
    const reasons = tally(outcomes.flatMap((outcome) => explain?.(outcome) ?? []));
    return [`${heading}:`, ...indent(indent(limit(reasons)))];
  }
  if (!itemizedCategories.has(category)) return [heading];
  const items = outcomes.map((outcome) =>
    [formatTitle(outcome), explain?.(outcome)].filter(Boolean).join('   '),
  );
  return [`${heading}:`, ...indent(indent(limit(items)))];
}

/**
 * Lists the sent requests whose names are closest to the fault's. This helps if the name was mistyped or is
 * outdated.
 */
function suggestNames({ failure: fault, shown: run }: Outcome): Paragraph {
  if (wasTargetSent(run)) return [];
  const names = new Set(run.seen.flatMap(({ name, isSpared }) => (isSpared === true ? [] : name)));
  const closest = [...names]
    .map((name) => ({ name, distance: editDistance(name, fault.name) }))
    .sort((a, b) => a.distance - b.distance)
    .slice(0, similarNamesMax)
    .map(({ name }) => name);
  const heading =
    names.size > similarNamesMax
      ? `The ${similarNamesMax} closest matches among the ${names.size} different requests that were sent:`
      : 'Requests that were sent:';
  return indent(formatSection(heading, closest));
}

/** Returns each distinct text with its count, such as `refused (2)`. */
function tally(texts: readonly string[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const text of texts) counts.set(text, (counts.get(text) ?? 0) + 1);
  return [...counts].map(([text, count]) => `${text} (${count})`);
}

function formatSection(heading: string, lines: Paragraph): Paragraph {
  return lines.length === 0 ? [] : [heading, ...indent(lines)];
}

function limit(items: Paragraph): Paragraph {
  const omitted = items.length - listItemsMax;
  if (omitted <= 0) return items;
  return [...items.slice(0, listItemsMax), `and ${omitted} more (-o json lists all)`];
}

function indent(lines: Paragraph): Paragraph {
  return lines.map((line) => `  ${line}`);
}
