// Checks a history for violations. `corral check`, its report and the test matchers all share this
// result.
import {
  acknowledgedChanges,
  checkHistory,
  checkLocks,
  checkWatch,
  findLostWrites,
  findWriteGaps,
} from '@corral/history-checker';
import type {
  History,
  LockVerdict,
  Operation,
  Verdict,
  KeyVersion,
  WatchVerdict,
  WriteGap,
} from '@corral/history-checker';
import { checkSet } from '@corral/history-checker/internal';
import type { SetVerdict } from '@corral/history-checker/internal';

export type CheckResult = {
  /** `undecided` means that the history proves neither correctness nor a violation. It counts as a failure. */
  readonly verdict: 'passed' | 'violation' | 'undecided';
  readonly linearizable: Verdict;
  /** Undefined if the history has no watchers. */
  readonly watch?: WatchVerdict;
  /** Undefined if no client took locks. */
  readonly locks?: LockVerdict;
  /** Present for a workload with `add` and `read`, where it alone decides the verdict. */
  readonly set?: SetVerdict;
  /** The acknowledged writes that the final reads did not find, and that no later write or delete replaced. */
  readonly lost: readonly Operation[];
  readonly acknowledged: number;
  /** The number of acknowledged writes whose keys were not read afterward. These may have been lost. */
  readonly unread: number;
  /** The number of writes that got no response. */
  readonly unknown: number;
  /** The number of requests that no member accepted, plus reads that failed. */
  readonly notTaken: number;
  /** The longest period without an acknowledged write while clients were trying to write. */
  readonly gap: WriteGap | undefined;
};

export function evaluateHistory(history: History): CheckResult {
  const linearizable = checkHistory(history);
  const set = history.set && checkSet(history);
  const { lost, unread } =
    set && history.set.finalRead ? { lost: set.lost, unread: 0 } : checkDurability(history);
  const { watchers, holds } = history;
  const watch =
    watchers && checkWatch(watchers, acknowledgedChanges(history), { transactions: true });
  const locks = holds && checkLocks(history);
  const hasViolation =
    lost.length > 0 ||
    [linearizable, watch, locks, set].some((verdict) => verdict?.kind === 'violation');
  const countOutcomes = (outcomeKind: Operation['outcome']['kind']): number => {
    let sum = 0;
    for (const { action, outcome } of history.operations) {
      if (outcome.kind === outcomeKind && (outcomeKind === 'not-taken' || action.kind !== 'get'))
        sum += 1;
    }
    return sum;
  };
  const acknowledged = countOutcomes('ok');
  const isProven =
    set?.kind === 'complete' ||
    (linearizable.kind === 'linearizable' && acknowledged > 0 && unread === 0);
  return {
    verdict: hasViolation ? 'violation' : isProven ? 'passed' : 'undecided',
    linearizable,
    ...(watch === undefined ? {} : { watch }),
    ...(locks === undefined ? {} : { locks }),
    ...(set === undefined ? {} : { set }),
    lost,
    acknowledged,
    unread,
    unknown: countOutcomes('unknown'),
    notTaken: countOutcomes('not-taken'),
    gap: findWriteGaps(history, 1)[0],
  };
}

/** Combines the results of two histories of one check. Each property gets the worse verdict. */
export function mergeResults(a: CheckResult, b: CheckResult): CheckResult {
  const verdicts = [a.verdict, b.verdict];
  const watch =
    a.watch?.kind === 'complete' && b.watch?.kind === 'complete'
      ? {
          ...a.watch,
          changes: a.watch.changes + b.watch.changes,
          watchers: a.watch.watchers + b.watch.watchers,
        }
      : pickWorse(a.watch, b.watch);
  const locks = pickWorse(a.locks, b.locks);
  return {
    verdict:
      (['violation', 'undecided'] as const).find((kind) => verdicts.includes(kind)) ?? 'passed',
    linearizable: pickWorse(a.linearizable, b.linearizable) ?? a.linearizable,
    ...(watch === undefined ? {} : { watch }),
    ...(locks === undefined ? {} : { locks }),
    lost: [...a.lost, ...b.lost],
    acknowledged: a.acknowledged + b.acknowledged,
    unread: a.unread + b.unread,
    unknown: a.unknown + b.unknown,
    notTaken: a.notTaken + b.notTaken,
    gap: (b.gap?.milliseconds ?? 0) > (a.gap?.milliseconds ?? 0) ? b.gap : a.gap,
  };
}

function pickWorse<T extends { readonly kind: string }>(
  a: T | undefined,
  b: T | undefined,
): T | undefined {
  const find = (kind: string): T | undefined => [a, b].find((verdict) => verdict?.kind === kind);
  return find('violation') ?? find('unknown') ?? a ?? b;
}

/** Explains in one sentence what is wrong or unproven. Returns undefined if the check passed. */
export function explainFailure({
  linearizable,
  watch,
  locks,
  lost,
  acknowledged,
  unread,
  set,
}: CheckResult): string | undefined {
  if (set !== undefined) return set.kind === 'complete' ? undefined : set.reason;
  if (linearizable.kind === 'violation') return `${linearizable.key}: ${linearizable.reason}`;
  if (lost.length > 0) return describeLost(lost);
  if (watch?.kind === 'violation') return watch.reason;
  if (locks?.kind === 'violation') return `${locks.lock}: ${locks.reason}`;
  if (linearizable.kind === 'unknown') {
    const { key, steps } = linearizable;
    return `${key}: the linearizability search gave up after ${steps} steps without a result; run a shorter check`;
  }
  if (acknowledged === 0) return 'no write was acknowledged, so the history proves nothing';
  return unread === 0 ? undefined : describeUnread(unread);
}

export function describeUnread(unread: number): string {
  return (
    `${unread} acknowledged write${unread === 1 ? '' : 's'} could not be verified: ` +
    `${unread === 1 ? 'its key was' : 'their keys were'} not read afterwards`
  );
}

export function describeLost(lost: readonly Operation[]): string {
  const [first] = lost;
  const node = first?.outcome.kind === 'ok' ? first.outcome.node : undefined;
  const via = first?.node === undefined ? '' : `, written via ${first.node}`;
  const details = `${first?.key ?? ''} = ${node?.value ?? ''}, index ${node?.modifiedIndex ?? 0}${via}`;
  if (lost.length === 1) return `an acknowledged write was lost: ${details}`;
  return `${lost.length} acknowledged writes were lost; the first: ${details}`;
}

function checkDurability(history: History): Pick<CheckResult, 'lost' | 'unread'> {
  const finalReads = findFinalReads(history);
  const finalVersions = new Map<string, KeyVersion>();
  for (const [key, { outcome }] of finalReads) {
    if (outcome.kind === 'ok' && outcome.node !== undefined) finalVersions.set(key, outcome.node);
  }
  const verifiable: Operation[] = [];
  let unread = 0;
  for (const operation of history.operations) {
    const { key, action, returnedAt = Infinity, outcome } = operation;
    const isBeforeFinalRead = returnedAt <= (finalReads.get(key)?.invokedAt ?? -Infinity);
    if (isBeforeFinalRead || outcome.kind === 'unknown') verifiable.push(operation);
    else if (outcome.kind === 'ok' && action.kind !== 'get') unread += 1;
  }
  return { lost: findLostWrites({ ...history, operations: verifiable }, finalVersions), unread };
}

/** For each key, returns the last linearizable read that got a response. */
function findFinalReads({ operations }: History): ReadonlyMap<string, Operation> {
  const finalReads = new Map<string, Operation>();
  for (const operation of operations) {
    const { key, action, outcome, invokedAt } = operation;
    if (action.kind !== 'get' || !action.quorum) continue;
    if (outcome.kind !== 'ok' && outcome.kind !== 'refused') continue;
    if (invokedAt >= (finalReads.get(key)?.invokedAt ?? -Infinity)) finalReads.set(key, operation);
  }
  return finalReads;
}
