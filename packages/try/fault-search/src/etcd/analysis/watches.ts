// Analyzes a watch that a fault has closed. Finds the watch that replaced it, and the changes that it missed.
import { singleKeyRange } from '@corral/fault-proxy';
import type { EtcdRequestRecord, KeyRange } from '@corral/fault-proxy';
import type { MissingObservation } from '@corral/kit';
import { observeKeys } from '../../runs/final-state.js';
import { countRequestsByName, coversKey, findInBaseline } from './fault-trace.js';
import type { FaultTrace } from './fault-trace.js';

export type ClosedWatch = {
  readonly watch: EtcdRequestRecord;
  readonly closedAt: number;
  /**
   * The new watch that the client opened on the same keys. This is the first one that the server confirmed and did
   * not cancel.
   */
  readonly replacement: EtcdRequestRecord | undefined;
};

export type Change = {
  readonly key: KeyRange;
  readonly revision: number;
  /**
   * The write that made the change, or the watch event that the fault dropped. Undefined if the change is only
   * visible in the final contents of etcd.
   */
  readonly request?: EtcdRequestRecord;
};

type UndeliveredChanges = {
  readonly changes: readonly Change[];
  /**
   * A hypothetical change that the client may have missed. It is set if the final contents of etcd are unknown,
   * because `changes` then lacks any write that bypassed the proxy. It has the latest revision at which the
   * client could have missed such a write.
   */
  readonly possibleChange?: Change & { readonly missingEvidence: MissingObservation };
};

export function findClosedWatches(trace: FaultTrace): readonly ClosedWatch[] {
  const { requests, faultStartAt } = trace;
  const watches = requests.filter(
    ({ sort, caller }) => sort === 'watch' && caller?.isTest !== true,
  );
  return watches.flatMap((watch, i) => {
    const { isInterrupted, endedAt: closedAt = 0, keys: [range] = [] } = watch;
    if (isInterrupted !== true || closedAt < faultStartAt || range === undefined) return [];
    const replacement = watches
      .slice(i + 1)
      .find(
        (other) =>
          other.at >= faultStartAt &&
          other.answer === 'watching' &&
          coversKey(other, range) &&
          !belongsToOtherClient(trace, watch, other),
      );
    return { watch, closedAt, replacement };
  });
}

/** Whether `other` belongs to another client or to the test's next case, and so does not replace `watch`. */
function belongsToOtherClient(
  trace: FaultTrace,
  watch: EtcdRequestRecord,
  other: EtcdRequestRecord,
): boolean {
  // A different client ID or thread is not enough, because a client may get a new one when it reconnects. Also
  // require that the baseline run opens several such watches.
  const usualCount = countRequestsByName(trace.baseline, other);
  const [first, second] = [watch.caller?.entry, other.caller?.entry];
  if (first !== undefined && first.name === second?.name && first.thread !== second.thread)
    return usualCount > Number(other.name === watch.name);
  return (
    other.client !== watch.client &&
    countRequestsByName(trace.requests, other) <= usualCount &&
    findInBaseline(trace, other)?.client !== findInBaseline(trace, watch)?.client
  );
}

/**
 * Returns the changes that the client missed because the watch was closed. Returns none if the client received at
 * least as many events as in the baseline run.
 */
export function findUndeliveredChanges(
  trace: FaultTrace,
  { watch, replacement }: ClosedWatch,
): UndeliveredChanges {
  const { run, requests, baseline } = trace;
  const listDelivered = (all: readonly EtcdRequestRecord[]): readonly EtcdRequestRecord[] =>
    all.filter(({ name, answer }) => answer === 'delivered' && name.startsWith(`${watch.name}: `));
  const delivered = listDelivered(requests);
  if (delivered.length >= listDelivered(baseline).length) return { changes: [] };
  const ownEvents = delivered.filter((event) => event.watch === watch.watch);
  const nextRevision = Math.max(
    getFirstRevision(watch),
    ...ownEvents.map(({ revision = 0 }) => revision + 1),
  );
  const dropped = requests.flatMap((request): readonly Change[] => {
    const { eventKey: key, revision = 0, answer } = request;
    return key && answer === undefined && request.watch === watch.watch
      ? [{ key, revision, request }]
      : [];
  });
  const stored = observeKeys(run, (range) => coversKey(watch, range));
  const storedKeys = stored.kind === 'present' ? stored.value : [];
  const written = [
    ...requests.flatMap((request) =>
      (request.wrote ?? []).map((key) => ({ key, revision: request.revision ?? 0, request })),
    ),
    ...storedKeys.map(({ key, revision }) => ({ key: singleKeyRange(key), revision })),
  ].filter(({ key, revision }) => revision >= nextRevision && coversKey(watch, key));
  const isDeliveredLater = ({ revision }: Change): boolean =>
    delivered.some((event) => event.revision === revision && event.at >= trace.faultStartAt);
  const changes = [...dropped, ...written].filter((change) => !isDeliveredLater(change));
  const [key] = watch.keys ?? [];
  if (stored.kind === 'present' || key === undefined) return { changes };
  const revision = Math.max(nextRevision, replacement ? getFirstRevision(replacement) - 1 : 0);
  return { changes, possibleChange: { key, revision, missingEvidence: stored } };
}

/** Returns the revision of the first change that the watch would deliver, or Infinity if etcd never confirmed it. */
export function getFirstRevision({ startRevision, revision }: EtcdRequestRecord): number {
  return startRevision ?? (revision ?? Infinity) + 1;
}

/**
 * Returns the time at which the baseline run stops watching these keys. A v2 client sends a new watch request after
 * each event, so its last request counts.
 */
export function findBaselineWatchEnd(trace: FaultTrace, watch: EtcdRequestRecord): number {
  const lastPoll = trace.baseline.findLast(({ name }) => name === watch.name);
  const last = watch.isV2 === true ? lastPoll : (findInBaseline(trace, watch) ?? lastPoll);
  return last === undefined ? 0 : (last.endedAt ?? Infinity);
}
