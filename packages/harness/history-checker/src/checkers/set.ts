// Checks a set history, like Jepsen's set test: the final read must return every acknowledged ID
// exactly once, and no ID that was never added. An indeterminate add may be present or absent.
// Each node's own copy, if it was requested, must equal the final read.
import type { History, NodeCopy, Operation, TimelineEvent } from '../history/history.js';
import { respondedAt } from '../history/losses.js';

const listedIdsMax = 5;
const idLengthMax = 40;
const failureLengthMax = 200;

export type SetVerdict = {
  /** `unknown` means that the history proves neither that the set is complete nor that there is a violation. */
  readonly kind: 'complete' | 'violation' | 'unknown';
  /** The findings, on one line. */
  readonly reason: string;
  /** The acknowledged adds that the final read did not return, in the order of their responses. */
  readonly lost: readonly Operation[];
  /**
   * The kinds of violation that were found, in the order listed here. Present only for a violation. An
   * `unexpected` ID was never added, or its add was rejected. `diverged` means that a node's copy differs
   * from the final read.
   */
  readonly anomalies?: readonly ('lost' | 'duplicated' | 'unexpected' | 'diverged')[];
  /** Set if the final read is complete, and the verdict is `unknown` only because a copy cannot be read. */
  readonly hasAllWrites?: true;
};

export function checkSet({ operations, marks, set }: History): SetVerdict {
  const adds = operations.filter(({ action }) => action.kind !== 'get');
  const otherWrite = adds.find(({ action }) => action.kind !== 'create');
  if (otherWrite !== undefined)
    return undecided(
      `each write to a set must be a create, but one is a ${otherWrite.action.kind}`,
    );
  const acknowledged = adds.filter(({ outcome }) => outcome.kind === 'ok');
  if (acknowledged.length === 0)
    return undecided('no write was acknowledged, so the history proves nothing');
  if (set?.finalRead === undefined)
    return undecided(
      'the history has no final read, because that read failed or the workload was not stopped',
    );
  const readIds = new Set<string>();
  const repeatedIds = new Set<string>();
  for (const id of set.finalRead) (readIds.has(id) ? repeatedIds : readIds).add(id);
  const addedIds = new Set(adds.map(({ key }) => key));
  const invented = [...readIds.difference(addedIds)];
  // If the read returned only unknown IDs, it may have returned the wrong column or an error message. That
  // must not count as proof of lost writes.
  if (invented.length > 0 && invented.length === readIds.size) {
    return undecided(
      `none of the ${acknowledged.length} acknowledged IDs was read, and ${describeInvented(invented)}`,
    );
  }
  const duplicated = [...repeatedIds].filter((id) => addedIds.has(id));
  const possibleIds = new Set(
    adds.filter(({ outcome }) => outcome.kind !== 'not-taken').map(({ key }) => key),
  );
  const rejected = [...readIds].filter((id) => addedIds.has(id) && !possibleIds.has(id));
  const lost = acknowledged
    .filter(({ key }) => !readIds.has(key))
    .sort((a, b) => respondedAt(a) - respondedAt(b));
  const { copies = [] } = set;
  const differences = copies.flatMap(describeDifference);
  const anomalies = (
    [
      lost.length > 0 && 'lost',
      duplicated.length > 0 && 'duplicated',
      rejected.length + invented.length > 0 && 'unexpected',
      differences.length > 0 && 'diverged',
    ] as const
  ).filter((anomaly) => anomaly !== false);
  const findings = [
    lost.length > 0 && describeLost(lost, acknowledged.length, marks),
    duplicated.length > 0 &&
      `${countIds(duplicated)} added once but read more than once (${listIds(duplicated)})`,
    rejected.length > 0 &&
      `${countIds(rejected)} read although the add had failed with no effect (${listIds(rejected)})`,
    invented.length > 0 && describeInvented(invented),
    ...differences,
    ...copies.flatMap(describeFailure),
  ].filter((finding) => finding !== false);
  if (anomalies.length > 0)
    return { kind: 'violation', reason: findings.join('; '), lost, anomalies };
  const reason = `the final read returned every acknowledged write (${acknowledged.length})`;
  if (findings.length > 0)
    return { ...undecided(`${reason}, but ${findings.join('; ')}`), hasAllWrites: true };
  return { kind: 'complete', reason, lost };
}

function undecided(reason: string): SetVerdict {
  return { kind: 'unknown', reason, lost: [] };
}

function describeInvented(ids: readonly string[]): string {
  return (
    `${countIds(ids)} read but never added (${listIds(ids)}): ` +
    'check that read() returns only IDs, and that no earlier test left its data behind'
  );
}

function describeDifference(copy: NodeCopy): readonly string[] {
  if ('failure' in copy) return [];
  const differences = (['missing', 'extra'] as const)
    .filter((list) => copy[list].length > 0)
    .map((list) => `${countIds(copy[list])} ${list} (${listIds(copy[list])})`);
  if (differences.length === 0) return [];
  return [`the copy on ${copy.node} differs from the final read: ${differences.join(' and ')}`];
}

function describeFailure(copy: NodeCopy): readonly string[] {
  if (!('failure' in copy)) return [];
  const failure = shorten(copy.failure.trim().replace(/\s+/g, ' '), failureLengthMax);
  return [`the copy on ${copy.node} could not be read: ${failure}`];
}

function describeLost(
  lost: readonly Operation[],
  acknowledged: number,
  marks: readonly TimelineEvent[],
): string {
  const faults = marks.filter(({ kind }) => kind === 'fault');
  const [first, last] = [...lost.slice(0, 1), ...lost.slice(-1)].map((operation) =>
    describeTime(respondedAt(operation), faults),
  );
  const period = first === last ? first : `from ${first} to ${last}`;
  return (
    `${lost.length} of ${acknowledged} acknowledged writes ${lost.length === 1 ? 'was' : 'were'} lost, ` +
    `written ${period} (${listIds(lost.map(({ key }) => key))})`
  );
}

/**
 * Describes `time` relative to the nearest fault, as in `0.50 s before "kill n1"`. If several faults are
 * active at that time, it uses the fault that started last.
 */
function describeTime(time: number, faults: readonly TimelineEvent[]): string {
  const distance = ({ at, until = at }: TimelineEvent): number =>
    Math.max(0, at - time, time - until);
  const [fault] = faults.toSorted((a, b) => distance(a) - distance(b) || b.at - a.at);
  if (fault === undefined) return 'with no fault on the timeline';
  const { at, until, text } = fault;
  const offset = (origin: number): string => `${(Math.abs(time - origin) / 1_000).toFixed(2)} s`;
  if (time < at) return `${offset(at)} before "${text}"`;
  if (until === undefined) return `${offset(at)} after "${text}"`;
  return time <= until ? `${offset(at)} into "${text}"` : `${offset(until)} after "${text}" ended`;
}

function countIds({ length }: readonly string[]): string {
  return length === 1 ? '1 ID was' : `${length} IDs were`;
}

function listIds(ids: readonly string[]): string {
  const listed = ids
    .slice(0, listedIdsMax)
    .map((id) => shorten(id, idLengthMax))
    .map((id) => (/^\d+$/.test(id) ? id : JSON.stringify(id)));
  return [...listed, ...(ids.length > listedIdsMax ? ['...'] : [])].join(', ');
}

function shorten(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}...` : text;
}
