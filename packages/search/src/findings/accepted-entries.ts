// Decides which outcomes the entries of corral-try.json accept.
import { getRequestClass } from '@corral/witness';
import type { Outcome } from '../classifier/outcome.js';
import { findFailedTests } from '../runners/output.js';
import { summarizeFailure } from '../runs/failure-summary.js';
import { formatFaultId } from '../runs/fault-id.js';
import { maskIds } from '../runs/request-shapes.js';
import { findFaultedRequest, getOutputLines } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';

/**
 * An entry of version 2. The request has no count and no numbers, because a race exposes the same
 * bug at a different request each time.
 */
export type AcceptedFault = {
  readonly test: string;
  readonly request: string;
  readonly fault: string;
};

/** Entries of both versions share one set of strings. A version 2 entry is its JSON after this prefix. */
const version2Prefix = '\0';

/** Version 1 recorded these kinds of fault under the name of the kind that they were split from. */
const legacyKinds: Readonly<Partial<Record<string, string>>> = { unavailable: 'no-leader' };

export function encodeEntry({ test, request, fault }: AcceptedFault): string {
  return version2Prefix + JSON.stringify({ test, request, fault });
}

/** Returns undefined for an entry of version 1. */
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
  if (run.test === undefined && coverFailedTests(entries, outcome)) return true;
  const testLists = findTestLists(entries, run);
  if (testLists.some((list) => matchesTestList(list, run))) return true;
  // If the file says which tests fail at this request, a fault ID must not accept it in others.
  if (testLists.length > 0 && run.test !== undefined) return false;
  return entries.some((entry) => matchesFaultId(entry, outcome));
}

/**
 * Version 2 entries hold test IDs, such as `shop.TestQueue`. A run of the whole command, as with
 * `--only` without `--test`, only has the names in its output, such as `TestQueue`.
 */
function coverFailedTests(entries: readonly string[], outcome: Outcome): boolean {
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

/** Version 1 has entries of the form `TEST, TEST: REQUEST CLASS`, which accept any kind of fault. */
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

/** Version 1 also has fault IDs. They count the requests of the whole command, of which one test sends a part. */
function matchesFaultId(entry: string, outcome: Outcome): boolean {
  const [, name, count, kind] = /^(.*)#(\d+)=([a-z-]+)$/s.exec(entry) ?? [];
  if (name === undefined) return false;
  const { failure: fault, shown: run } = outcome;
  const actualKind = toAcceptedFault(outcome).fault;
  if (kind !== actualKind && kind !== legacyKinds[actualKind]) return false;
  if (run.test === undefined) return name === fault.name && Number(count) === fault.count;
  return maskIds(name) === maskIds(fault.name) && Number(count) >= fault.count;
}
