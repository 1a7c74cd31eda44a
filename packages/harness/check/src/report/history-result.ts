// Checks each property of a history, and says whether it holds, is violated, or lacks evidence.
import {
  acknowledgedChanges,
  checkDurability,
  checkHistory,
  checkLocks,
  checkSet,
  checkWatch,
  findWriteGaps,
  isWatched,
  writtenIndex,
} from '@corral/history-checker';
import type {
  History,
  LockVerdict,
  Operation,
  SetVerdict,
  Verdict,
  WatchVerdict,
  Watcher,
  WriteGap,
} from '@corral/history-checker';

const checkNames = ['set', 'linearizability', 'durability', 'watches', 'locks'] as const;

type CheckName = (typeof checkNames)[number];

/**
 * The result of checking one property. `skipped` is separate from `passed`, so that missing evidence cannot
 * be mistaken for a pass.
 */
export type CheckStatus =
  | { readonly kind: 'passed' }
  | { readonly kind: 'violated'; readonly reason: string }
  | { readonly kind: 'skipped'; readonly reason: string };

/**
 * The status of each check, by name. A check that does not apply is absent, such as `locks` if no client
 * tried to take a lock.
 */
type CheckStatuses = Readonly<
  Record<'linearizability' | 'durability', CheckStatus> & Partial<Record<CheckName, CheckStatus>>
>;

type SkippedCheck = { readonly check: CheckName; readonly reason: string };

export type HistoryResult = {
  readonly linearizable: Verdict;
  /** The verdict on the watch events. Undefined if the history has no watchers. */
  readonly watch?: WatchVerdict;
  /** The verdict on the locks. Undefined if no client took locks. */
  readonly locks?: LockVerdict;
  /** The verdict of a set workload (a workload with `add` and `read`). */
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
  /**
   * The checks that were skipped because the history lacks the data for them. The fields above prove nothing
   * about a skipped check.
   */
  readonly skippedChecks?: readonly SkippedCheck[];
};

const noWritesReason = 'no write was acknowledged, so the history proves nothing';

export function checkProperties(history: History): HistoryResult {
  const { operations, watchers, holds } = history;
  const writes = operations.filter(({ action }) => action.kind !== 'get');
  const acknowledged = writes.filter(({ outcome }) => outcome.kind === 'ok');
  const set = history.set && checkSet(history);
  const durability =
    set === undefined
      ? checkDurability(history)
      : { lost: set.lost, unread: isLossUnknown(set) ? acknowledged.length : 0 };
  const watch =
    watchers && checkWatch(watchers, acknowledgedChanges(history), { transactions: true });
  return withSkippedChecks({
    linearizable: checkHistory(history),
    ...(watch === undefined ? {} : { watch }),
    ...(holds === undefined ? {} : { locks: checkLocks(history) }),
    ...(set === undefined ? {} : { set }),
    ...durability,
    acknowledged: acknowledged.length,
    unknown: writes.filter(({ outcome }) => outcome.kind === 'unknown').length,
    notTaken: operations.filter(({ outcome }) => outcome.kind === 'not-taken').length,
    gap: findWriteGaps(history, 1)[0],
    skippedChecks: watchers === undefined ? [] : findMissingWatchEvidence(watchers, acknowledged),
  });
}

function findMissingWatchEvidence(
  watchers: readonly Watcher[],
  acknowledged: readonly Operation[],
): readonly SkippedCheck[] {
  if (watchers.every(({ changes }) => changes.length === 0))
    return [{ check: 'watches', reason: 'no watcher saw an event' }];
  // A write's index is needed to tell whether a watcher missed the write, so skip the check if one is
  // missing.
  const hasUnindexedChange = acknowledged.some(
    (write) =>
      writtenIndex(write) === 0 && watchers.some((watcher) => isWatched(watcher, write.key)),
  );
  return hasUnindexedChange
    ? [{ check: 'watches', reason: 'writes to watched keys have no index' }]
    : [];
}

/** Combines the results of two histories of one check. Each property gets the worse verdict. */
export function mergeResults(a: HistoryResult, b: HistoryResult): HistoryResult {
  const watch =
    a.watch?.kind === 'complete' && b.watch?.kind === 'complete'
      ? {
          ...a.watch,
          changes: a.watch.changes + b.watch.changes,
          watchers: a.watch.watchers + b.watch.watchers,
        }
      : pickWorse(a.watch, b.watch);
  const locks = pickWorse(a.locks, b.locks);
  return withSkippedChecks({
    linearizable: pickWorse(a.linearizable, b.linearizable) ?? a.linearizable,
    ...(watch === undefined ? {} : { watch }),
    ...(locks === undefined ? {} : { locks }),
    lost: [...a.lost, ...b.lost],
    acknowledged: a.acknowledged + b.acknowledged,
    unread: a.unread + b.unread,
    unknown: a.unknown + b.unknown,
    notTaken: a.notTaken + b.notTaken,
    gap: (b.gap?.milliseconds ?? 0) > (a.gap?.milliseconds ?? 0) ? b.gap : a.gap,
    skippedChecks: [...(a.skippedChecks ?? []), ...(b.skippedChecks ?? [])],
  });
}

function pickWorse<T extends { readonly kind: string }>(
  a: T | undefined,
  b: T | undefined,
): T | undefined {
  const find = (kind: string): T | undefined => [a, b].find((verdict) => verdict?.kind === kind);
  return find('violation') ?? find('unknown') ?? a ?? b;
}

/**
 * Returns whether each check passed, was violated or was skipped. All reports use these statuses, because the
 * raw results look the same for a check that passed and for a check that had no evidence.
 */
export function getCheckStatuses(result: HistoryResult): CheckStatuses {
  const { set, watch, locks, skippedChecks = [] } = result;
  const statuses = {
    ...(set && { set: assessSet(set) }),
    linearizability: assessLinearizability(result),
    durability: assessDurability(result),
    ...(watch && { watches: assessWatches(watch) }),
    ...(locks && { locks: assessLocks(locks) }),
  };
  for (const { check, reason } of skippedChecks) {
    if (statuses[check]?.kind === 'passed') statuses[check] = skipped(reason);
  }
  return statuses;
}

function withSkippedChecks(result: HistoryResult): HistoryResult {
  const statuses = getCheckStatuses(result);
  const skippedChecks = checkNames.flatMap((check) => {
    const status = statuses[check];
    return status?.kind === 'skipped' ? [{ check, reason: status.reason }] : [];
  });
  return { ...result, skippedChecks };
}

function assessSet({ kind, reason }: SetVerdict): CheckStatus {
  if (kind === 'complete') return { kind: 'passed' };
  return kind === 'violation' ? violated(reason) : skipped(reason);
}

function assessLinearizability({ linearizable, set, acknowledged }: HistoryResult): CheckStatus {
  if (set !== undefined) return skipped('a workload with add and read only reads at the end');
  if (linearizable.kind === 'violation')
    return violated(`${linearizable.key}: ${linearizable.reason}`);
  if (linearizable.kind === 'unknown') {
    const { key, steps } = linearizable;
    return skipped(
      `${key}: the linearizability search gave up after ${steps} steps without a result; run a shorter check`,
    );
  }
  return acknowledged === 0 ? skipped(noWritesReason) : { kind: 'passed' };
}

function assessDurability({ lost, acknowledged, unread, set }: HistoryResult): CheckStatus {
  if (lost.length > 0) return violated(describeLost(lost));
  if (set !== undefined && isLossUnknown(set)) return skipped(set.reason);
  if (acknowledged === 0) return skipped(noWritesReason);
  return unread === 0 ? { kind: 'passed' } : skipped(describeUnread(unread));
}

function isLossUnknown({ kind, hasAllWrites }: SetVerdict): boolean {
  return kind === 'unknown' && hasAllWrites !== true;
}

function assessWatches(watch: WatchVerdict): CheckStatus {
  return watch.kind === 'violation' ? violated(watch.reason) : { kind: 'passed' };
}

function assessLocks(locks: LockVerdict): CheckStatus {
  if (locks.kind === 'violation') return violated(`${locks.lock}: ${locks.reason}`);
  return locks.holds === 0 ? skipped('no client acquired a lock') : { kind: 'passed' };
}

function violated(reason: string): CheckStatus {
  return { kind: 'violated', reason };
}

function skipped(reason: string): CheckStatus {
  return { kind: 'skipped', reason };
}

export function describeUnread(unread: number): string {
  return (
    `${unread} acknowledged write${unread === 1 ? '' : 's'} could not be verified: ` +
    `${unread === 1 ? 'its key was' : 'their keys were'} not read afterwards`
  );
}

export function describeLost(lost: readonly Operation[]): string {
  const details = lost.slice(0, 1).map(describeWrite).join('');
  if (lost.length === 1) return `an acknowledged write was lost: ${details}`;
  return `${lost.length} acknowledged writes were lost; the first: ${details}`;
}

function describeWrite(write: Operation): string {
  const { key, action, node } = write;
  const index = writtenIndex(write);
  return [
    'value' in action ? `${key} = ${action.value}` : `the deletion of ${key}`,
    ...(index === 0 ? [] : [`index ${index}`]),
    ...(node === undefined ? [] : [`written via ${node}`]),
  ].join(', ');
}
