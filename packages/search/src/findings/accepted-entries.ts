// Which failed runs an entry of corral-try.json accepts.
import { getRequestClass } from '@corral/witness';
import { formerKinds } from '../etcd/former-kinds.js';
import { masked } from '../plan/shapes.js';
import { findFailedTests } from '../runners/output.js';
import { findFaultedRequest, getOutputLines } from '../runs/test-run.js';
import type { Outcome } from '../runs/examine.js';
import { formatFaultId } from '../runs/fault-id.js';
import { assertionOf } from './assertion.js';

/** An entry of version 2. The request has no count and no numbers: a race shows one bug at another request each time. */
export type AcceptedFault = {
  readonly test: string;
  readonly request: string;
  readonly fault: string;
};

/** Entries of version 1 are text. In a set of both, one of version 2 is its JSON behind this mark. */
const mark = '\0';

export function entryOf({ test, request, fault }: AcceptedFault): string {
  return mark + JSON.stringify({ test, request, fault });
}

export function faultIn(entry: string): AcceptedFault | undefined {
  return entry.startsWith(mark) ? (JSON.parse(entry.slice(1)) as AcceptedFault) : undefined;
}

export function faultOf({ failure, shown }: Outcome): AcceptedFault {
  return {
    test: assertionOf(shown).tests.join(', '),
    request: masked(failure.name),
    fault: formatFaultId(failure).replace(/^.*=/s, ''),
  };
}

export function isAcceptedIn(accepted: ReadonlySet<string>, outcome: Outcome): boolean {
  if (accepted.has(entryOf(faultOf(outcome)))) return true;
  const entries = [...accepted];
  if (entries.some((entry) => hasTestsAndClass(entry, outcome))) return true;
  // Where the file says which tests fail at this request, an id must not accept it in others.
  const hit = findFaultedRequest(outcome.shown);
  const namesTests =
    hit !== undefined && entries.some((entry) => entry.endsWith(`: ${getRequestClass(hit)}`));
  if (namesTests && outcome.shown.test !== undefined) return false;
  return entries.some((entry) => hasId(entry, outcome));
}

/** Version 1: `NAME#COUNT=KIND`, counted in the whole command, of which one test sends a part. */
function hasId(entry: string, { failure, shown }: Outcome): boolean {
  const [, name, count, kind = ''] = /^(.*)#(\d+)=([a-z-]+)$/s.exec(entry) ?? [];
  if (name === undefined) return false;
  const wanted = formatFaultId(failure).replace(/^.*=/s, '');
  const isKind = kind === wanted || kind === formerKinds[wanted];
  if (shown.test === undefined) {
    return isKind && name === failure.name && Number(count) === failure.count;
  }
  return isKind && masked(name) === masked(failure.name) && Number(count) >= failure.count;
}

/** Version 1: `TEST, TEST: CLASS OF THE REQUEST`, with the names in the runner's output, for any kind of fault. */
function hasTestsAndClass(entry: string, { shown }: Outcome): boolean {
  const hit = findFaultedRequest(shown);
  const end = hit && `: ${getRequestClass(hit)}`;
  if (end === undefined || !entry.endsWith(end)) return false;
  const tests = findFailedTests(getOutputLines(shown)).toSorted();
  const names = entry.slice(0, -end.length);
  if (tests.length === 0) return false;
  if (shown.test === undefined) return names === tests.join(', ');
  return tests.every((test) => `, ${names}, `.includes(`, ${test}, `));
}
