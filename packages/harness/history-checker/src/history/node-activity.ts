// Groups a history by node, and finds out when the service was back on each node after its faults.
import type { History, Operation, TimelineEvent } from './history.js';

/** The time from the end of a node's faults until the service was back on that node. */
export type Recovery = {
  /** The fault that the node recovered from. If several faults overlapped, it is the fault that ended last. */
  readonly fault: TimelineEvent;
  readonly from: number;
  /**
   * When the service was back. If `evidence` is `none`, this is the start of the node's next fault, or
   * Infinity.
   */
  readonly to: number;
  /**
   * What shows that the service was back. `response` means that the node served a request, and `unit` only
   * that the service's unit ran.
   */
  readonly evidence: 'response' | 'unit' | 'none';
};

export type NodeActivity = {
  /** The node's name. Operations without a node are grouped under the empty string. */
  readonly node: string;
  readonly operations: readonly Operation[];
  /** The faults that affected the node, sorted by start time. */
  readonly faults: readonly TimelineEvent[];
  readonly recoveries: readonly Recovery[];
};

type NodeRecords = { operations: Operation[]; faults: TimelineEvent[]; notes: TimelineEvent[] };
type Period = { readonly from: number; readonly to: number };

/** Returns each node's operations, faults and recoveries. The nodes are sorted by name, with n2 before n10. */
export function listNodeActivity(history: History): readonly NodeActivity[] {
  const recordsByNode = new Map<string, NodeRecords>();
  const getRecords = (node: string): NodeRecords =>
    recordsByNode.getOrInsertComputed(node, () => ({ operations: [], faults: [], notes: [] }));
  for (const operation of history.operations)
    getRecords(operation.node ?? '').operations.push(operation);
  for (const mark of history.marks.filter(isNodeEvent).sort((a, b) => a.at - b.at)) {
    for (const node of new Set(mark.nodes))
      getRecords(node)[mark.kind === 'fault' ? 'faults' : 'notes'].push(mark);
  }
  return [...recordsByNode]
    .sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
    .map(([node, records]) => {
      const { operations, faults } = records;
      return { node, operations, faults, recoveries: findRecoveries(records) };
    });
}

/** Whether the event belongs to certain nodes, instead of the whole cluster. */
export function isNodeEvent({ kind, nodes = [] }: TimelineEvent): boolean {
  return nodes.length > 0 && (kind === 'fault' || kind === 'note');
}

/** Whether the service evaluated the request. A failed compare counts, as does the read of an absent key. */
export function isServed({ outcome }: Operation): boolean {
  return outcome.kind === 'ok' || outcome.kind === 'refused';
}

function findRecoveries({ operations, faults, notes }: NodeRecords): readonly Recovery[] {
  const gaps = listFaultFreePeriods(faults);
  const requests = operations
    .filter(isServed)
    .map(({ invokedAt, returnedAt = invokedAt }) => ({ from: invokedAt, to: returnedAt }));
  const responseTimes = findFirstEnds(gaps, requests);
  const noteTimes = findFirstEnds(
    gaps,
    notes.map(({ at }) => ({ from: at, to: at })),
  );
  return gaps.map((gap): Recovery => {
    const [respondedAt, notedAt] = [responseTimes.get(gap), noteTimes.get(gap)];
    if (respondedAt !== undefined) return { ...gap, to: respondedAt, evidence: 'response' };
    if (notedAt !== undefined) return { ...gap, to: notedAt, evidence: 'unit' };
    return { ...gap, evidence: 'none' };
  });
}

function listFaultFreePeriods(
  faults: readonly TimelineEvent[],
): readonly Omit<Recovery, 'evidence'>[] {
  const endTime = ({ at, until = at }: TimelineEvent): number => until;
  let lastToEnd: TimelineEvent | undefined;
  return faults.flatMap((fault, i) => {
    if (lastToEnd === undefined || endTime(fault) > endTime(lastToEnd)) lastToEnd = fault;
    const [from, to] = [endTime(lastToEnd), faults[i + 1]?.at ?? Infinity];
    return from < to ? [{ fault: lastToEnd, from, to }] : [];
  });
}

/**
 * Maps each of `gaps`, which must be sorted, to the earliest end time among the observations that lie
 * entirely inside that gap. A gap without such an observation has no entry.
 */
function findFirstEnds(
  gaps: readonly Period[],
  observations: readonly Period[],
): ReadonlyMap<Period, number> {
  const ends = new Map<Period, number>();
  let index = 0;
  for (const { from, to } of observations.toSorted((a, b) => a.to - b.to)) {
    while ((gaps[index]?.to ?? Infinity) < to) index += 1;
    const gap = gaps[index];
    if (gap !== undefined && from >= gap.from && !ends.has(gap)) ends.set(gap, to);
  }
  return ends;
}
