// Matches outcomes against the entries of corral-try.json, the file that lists the accepted findings.
import { getRequestClass } from '@corral/fault-proxy';
import type { Outcome } from '../classifier/outcome.js';
import { findFailedTests } from '../runners/output.js';
import { summarizeFailure } from '../runs/failure-summary.js';
import { formatFaultId } from '../runs/fault-id.js';
import { maskIds } from '../runs/request-shapes.js';
import { findFaultedRequest, getOutputLines } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';

/**
 * An entry in version 2 of the file. `request` omits the occurrence count and any numbers, because a race can
 * expose the same bug at a different request in each run.
 */
export type AcceptedFault = {
  readonly test: string;
  readonly request: string;
  readonly fault: string;
};

/**
 * The entries of both file versions are kept in one set of strings. A version 2 entry is stored as this prefix
 * followed by the entry's JSON.
 */
const version2Prefix = '\0';

/** Maps a kind of fault to its old name in version 1 of the file. `unavailable` used to be part of `no-leader`. */
const legacyKinds: Readonly<Partial<Record<string, string>>> = { unavailable: 'no-leader' };

export function encodeEntry({ test, request, fault }: AcceptedFault): string {
  return version2Prefix + JSON.stringify({ test, request, fault });
}

/** Parses an entry that `encodeEntry` has created. Returns undefined for an entry of version 1. */
export function decodeEntry(entry: string): AcceptedFault | undefined {
  if (!entry.startsWith(version2Prefix)) return undefined;
  return JSON.parse(entry.slice(version2Prefix.length)) as AcceptedFault;
}

export function toAcceptedFault({ failure: fault, shown: run }: Outcome): AcceptedFault {
  return {
    test: summarizeFailure(run).tests.join(', '),
    request: maskIds(fault.name),
    fault: formatFaultId(fault).replace(/^.*=/s, ''),
  };
}

export function isAccepted(accepted: ReadonlySet<string>, outcome: Outcome): boolean {
  if (accepted.has(encodeEntry(toAcceptedFault(outcome)))) return true;
  const { shown: run } = outcome;
  const entries = [...accepted];
  if (run.test === undefined && areFailedTestsAccepted(entries, outcome)) return true;
  const testLists = findTestLists(entries, run);
  if (testLists.some((list) => matchesTestList(list, run))) return true;
  // The file lists the tests that may fail at this request, and this test is not one of them. Reject the failure,
  // even if a more general entry (a fault ID without a test) would accept it.
  if (testLists.length > 0 && run.test !== undefined) return false;
  return entries.some((entry) => matchesFaultId(entry, outcome));
}

/**
 * Whether the file has a version 2 entry for each test that failed in a run of the whole command. The whole command
 * runs if the user passes `--only` without `--test`. Its output only has short test names such as `TestQueue`, so
 * these are matched word by word against test IDs such as `shop.TestQueue`.
 */
function areFailedTestsAccepted(entries: readonly string[], outcome: Outcome): boolean {
  const { request, fault } = toAcceptedFault(outcome);
  const splitWords = (text: string): readonly string[] => text.match(/[\p{L}\p{N}_]+/gu) ?? [];
  const testIds = entries
    .flatMap((entry) => decodeEntry(entry) ?? [])
    .filter((entry) => entry.request === request && entry.fault === fault)
    .map(({ test }) => splitWords(test));
  const names = summarizeFailure(outcome.shown).tests;
  const isSubtest = (name: string): boolean => names.some((other) => name.startsWith(`${other}/`));
  const hasEntry = (name: string): boolean =>
    testIds.some((id) => splitWords(name).every((word) => id.includes(word)));
  return names.length > 0 && names.every((name) => isSubtest(name) || hasEntry(name));
}

/**
 * Returns the test lists of the version 1 entries that match the run's faulted request. These entries have the
 * form `TEST, TEST: REQUEST CLASS`, and accept any kind of fault.
 */
function findTestLists(entries: readonly string[], run: TestRun): readonly string[] {
  const request = findFaultedRequest(run);
  if (request === undefined) return [];
  const suffix = `: ${getRequestClass(request)}`;
  return entries.flatMap((entry) => (entry.endsWith(suffix) ? entry.slice(0, -suffix.length) : []));
}

function matchesTestList(list: string, run: TestRun): boolean {
  const names = findFailedTests(getOutputLines(run)).toSorted();
  if (names.length === 0) return false;
  if (run.test === undefined) return list === names.join(', ');
  return names.every((name) => `, ${list}, `.includes(`, ${name}, `));
}

/**
 * Whether a version 1 entry of the form `REQUEST#COUNT=KIND` accepts the outcome. COUNT refers to a run of the
 * whole command. A single test sends only some of those requests, so its count may be lower.
 */
function matchesFaultId(entry: string, outcome: Outcome): boolean {
  const [, name, count, kind] = /^(.*)#(\d+)=([a-z-]+)$/s.exec(entry) ?? [];
  if (name === undefined) return false;
  const { failure: fault, shown: run } = outcome;
  const actualKind = toAcceptedFault(outcome).fault;
  if (kind !== actualKind && kind !== legacyKinds[actualKind]) return false;
  if (run.test === undefined) return name === fault.name && Number(count) === fault.count;
  return maskIds(name) === maskIds(fault.name) && Number(count) >= fault.count;
}
