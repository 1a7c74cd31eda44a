// Decides which outcomes have the same cause, and are therefore reported as one entry.
import { passedWithDifferences } from '../classifier/outcome.js';
import type { Category, ClassifiedOutcome } from '../classifier/outcome.js';
import { findBlamedFrames } from '../etcd/analysis/callers.js';
import { formatLocation, summarizeFailure } from '../runs/failure-summary.js';
import { formatFaultId } from '../runs/fault-id.js';
import { maskIds } from '../runs/request-shapes.js';

/**
 * Field values above this length are ignored when outcomes are grouped. They are probably error messages, which
 * differ for each fault.
 */
const comparedValueLengthMax = 24;
/** The catch-all rules, which match if no other rule has explained the failure. They do not identify a bug. */
const fallbackRules = new Set(['test-failed', 'unexplained']);

/**
 * The properties that distinguish two bugs even if their symptoms are the same. A field is undefined if it is
 * unknown.
 */
type Identity = {
  readonly rule: string | undefined;
  /** The line of the application that sent the request. */
  readonly source: string | undefined;
};

const identityFields = ['rule', 'source'] as const;

type Symptoms = Identity & {
  /** The identifier that the matching rule gave to the bug (see `Diagnosis.cause`), if any. */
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
  const [first, second] = [extractSymptoms(a), extractSymptoms(b)];
  return coversIdentity(first, second) && areAlike(first, second);
}

/**
 * Whether the undecided outcome `b` is suspected of the same bug as `a`, so that deciding it could reveal
 * nothing new.
 */
export function haveSameSuspectedCause(a: ClassifiedOutcome, b: ClassifiedOutcome): boolean {
  return (
    a.classification.cause === b.classification.cause && coversIdentity(identify(a), identify(b))
  );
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
  // Track the rule and the source line of each group, taken from the first members that have them. Otherwise, a
  // member for which they are unknown could draw two different bugs into one group.
  const identities = new Map<Group, Identity>();
  for (const outcome of outcomes) {
    const symptoms = extractSymptoms(outcome);
    const matches = anchors.filter((anchor) =>
      areAlike({ ...anchor.symptoms, ...identities.get(anchor.group) }, symptoms),
    );
    const match = matches.find((anchor) => anchor.symptoms.cause === symptoms.cause) ?? matches[0];
    match?.group.push(outcome);
    const group = match?.group ?? [outcome];
    const { rule = symptoms.rule, source = symptoms.source } = identities.get(group) ?? {};
    identities.set(group, { rule, source });
    if (match === undefined || symptoms.cause !== undefined) anchors.push({ symptoms, group });
  }
  return [...identities.keys()];
}

/**
 * Two outcomes are alike if their rules name the same cause. Failing that, two outcomes of the same test are
 * compared by their failed assertion. Any others are compared by how their Kubernetes objects differ.
 */
function areAlike(a: Symptoms, b: Symptoms): boolean {
  if (areDistinct(a, b)) return false;
  const canExplain = a.isConfirmedFinding || a.category === b.category;
  if (a.cause !== undefined && a.cause === b.cause && canExplain) return true;
  const haveAssertions = a.assertion !== undefined && b.assertion !== undefined;
  if (haveAssertions && a.test === b.test) return a.assertion === b.assertion;
  return a.objects !== undefined && a.objects === b.objects;
}

function areDistinct(a: Identity, b: Identity): boolean {
  return identityFields.some(
    (field) => a[field] !== undefined && b[field] !== undefined && a[field] !== b[field],
  );
}

/**
 * Whether every field that is known in `b` has the same value in `a`. An unknown field in `a` does not count as
 * a match: the group of `a` may get a different value from a third outcome, and `b` would then be reported
 * separately.
 */
function coversIdentity(a: Identity, b: Identity): boolean {
  return identityFields.every((field) => b[field] === undefined || a[field] === b[field]);
}

function identify({ shown: run, classification }: ClassifiedOutcome): Identity {
  const { evidence: rule } = classification;
  // Leave the identity empty for Kubernetes. Each of its rules detects a symptom, and one bug can have several
  // symptoms, so the rule does not identify the bug.
  if (run.protocol === 'kubernetes') return { rule: undefined, source: undefined };
  // Ignore the source line for `no-failover`. That bug is in the client's configuration, whichever line sends
  // the request.
  const [frame] = rule === 'no-failover' ? [] : findBlamedFrames(run, classification);
  return {
    rule: fallbackRules.has(rule) ? undefined : rule,
    source: frame && `${frame.file}:${frame.line}`,
  };
}

function extractSymptoms(outcome: ClassifiedOutcome): Symptoms {
  const { rank: category, evidence: rule, cause } = outcome.classification;
  const kind = category === 'finding' ? category : rule;
  const qualify = (prefix: string, text: string | undefined): string | undefined =>
    text === undefined ? undefined : `${prefix}\n${text}`;
  return {
    ...identify(outcome),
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
  if (passedWithDifferences(outcome)) return undefined;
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
