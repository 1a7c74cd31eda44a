// Decides which outcomes have the same cause, and are therefore reported as one entry.
import { isSilent } from '../classifier/outcome.js';
import type { Category, ClassifiedOutcome } from '../classifier/outcome.js';
import { formatLocation, summarizeFailure } from '../runs/failure-summary.js';
import { formatFaultId } from '../runs/fault-id.js';
import { maskIds } from '../runs/request-shapes.js';

/** Longer field values are not compared. They are probably error messages, which differ for each fault. */
const comparedValueLengthMax = 24;

type Symptoms = {
  /** Undefined if the rule names no cause. */
  readonly cause: string | undefined;
  readonly category: Category;
  readonly isConfirmedFinding: boolean;
  readonly test: string | undefined;
  /** Identifies the failed check. Undefined if the test passed and only the Kubernetes objects differ. */
  readonly assertion: string | undefined;
  /** Identifies how the Kubernetes objects differ from the baseline's. Undefined if they do not. */
  readonly objects: string | undefined;
};

type Group = [ClassifiedOutcome, ...ClassifiedOutcome[]];

/**
 * Whether `b` belongs in the same report entry as `a`. If `a` is a confirmed finding, its entry can also include
 * less certain outcomes.
 */
export function haveSameCause(a: ClassifiedOutcome, b: ClassifiedOutcome): boolean {
  return areAlike(extractSymptoms(a), extractSymptoms(b));
}

/**
 * Groups the outcomes that have the same cause. The groups, and the outcomes in each group, keep their original
 * order.
 */
export function groupByCause(outcomes: readonly ClassifiedOutcome[]): readonly Readonly<Group>[] {
  // `areAlike` is not transitive, so a chain of similar outcomes could join unrelated ones. To prevent that,
  // compare each outcome only with a group's anchors. The anchors are the group's first member, and the members
  // whose rule names a cause.
  const anchors: { readonly symptoms: Symptoms; readonly group: Group }[] = [];
  for (const outcome of outcomes) {
    const symptoms = extractSymptoms(outcome);
    const matches = anchors.filter((anchor) => areAlike(anchor.symptoms, symptoms));
    const match = matches.find((anchor) => anchor.symptoms.cause === symptoms.cause) ?? matches[0];
    match?.group.push(outcome);
    if (match === undefined || symptoms.cause !== undefined) {
      anchors.push({ symptoms, group: match?.group ?? [outcome] });
    }
  }
  return [...new Set(anchors.map(({ group }) => group))];
}

/**
 * Two outcomes are alike if their rules name the same cause. Failing that, two outcomes of the same test are
 * compared by their failed assertion. Any others are compared by how their Kubernetes objects differ.
 */
function areAlike(a: Symptoms, b: Symptoms): boolean {
  const canExplain = a.isConfirmedFinding || a.category === b.category;
  if (a.cause !== undefined && a.cause === b.cause && canExplain) return true;
  const haveAssertions = a.assertion !== undefined && b.assertion !== undefined;
  if (haveAssertions && a.test === b.test) return a.assertion === b.assertion;
  return a.objects !== undefined && a.objects === b.objects;
}

function extractSymptoms(outcome: ClassifiedOutcome): Symptoms {
  const { rank: category, evidence: rule, cause } = outcome.classification;
  const kind = category === 'finding' ? category : rule;
  const qualify = (prefix: string, text: string | undefined): string | undefined =>
    text === undefined ? undefined : `${prefix}\n${text}`;
  return {
    cause,
    category,
    isConfirmedFinding: category === 'finding' && outcome.verdict === 'broken',
    test: outcome.shown.test,
    assertion: qualify(kind, identifyAssertion(outcome)),
    objects: qualify(kind, identifyDifferences(outcome)),
  };
}

function identifyAssertion(outcome: ClassifiedOutcome): string | undefined {
  const { failure: fault, shown: run, classification } = outcome;
  if (isSilent(outcome)) return undefined;
  // A passing run has no failed assertion, so use the cause or the name of the matching rule instead.
  if (run.code === 0) return classification.cause ?? classification.evidence;
  const summary = summarizeFailure(run);
  const { tests, message, line } = summary;
  const hasNoMessage = message.length === 0 || (run.isHung && !run.result?.failure);
  const text = line === undefined ? message.map(maskIds) : [];
  const details = hasNoMessage ? [formatFaultId(fault)] : text;
  return [...tests, formatLocation(summary), ...details].join('\n');
}

function identifyDifferences(outcome: ClassifiedOutcome): string | undefined {
  const { verdict, classification, differences = [] } = outcome;
  const major = differences.filter(({ isMinor }) => !isMinor);
  const relevant = major.length > 0 ? major : differences;
  const isUnconfirmed = verdict !== 'broken' && classification.rank === 'finding';
  // While a finding is unconfirmed, do not group it by differences that may only mean that the application is slow.
  if (relevant.length === 0 || (isUnconfirmed && relevant.every(({ isLagging }) => isLagging))) {
    return undefined;
  }
  const keys = relevant.map(({ key, actual }) =>
    actual.length > comparedValueLengthMax ? key : `${key} ${maskIds(actual)}`,
  );
  return [...new Set(keys)].sort().join('\n');
}
