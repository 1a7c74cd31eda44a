// Why a history is impossible, for a person: the fewest operations that contradict each other, and a
// sentence about them. The rest of the history stays in the background: what others wrote may have
// been written at any time, and what they read does not count.
import type { Operation, Version } from '../history/history.js';
import { describe, describeVersion, madeIndex, toldIndex } from '../history/words.js';
import { compile, type CompileOptions, type Problem } from './compile.js';
import { search, type Found } from './search.js';
import type { State } from './step.js';

export type Explanation = {
  readonly reason: string;
  /** The smallest part that was found, by the time of the calls. */
  readonly operations: readonly Operation[];
  /** The one of them that had to happen and could not. */
  readonly impossible: Operation;
};

/** Explains why `result`, the search over all operations on a key, found no order. */
export function explain(
  operations: readonly Operation[],
  found: Found,
  options: CompileOptions,
): Explanation {
  const order = found.order.map((step) => step.operation);
  const done = new Set(order);
  const last = found.stuck.end;
  const index = found.stuck.index + found.stuck.reached;
  // The write that the stuck one saw counts, though it was called later.
  const isSeen = (operation: Operation): boolean => index > 0 && madeIndex(operation) === index;
  const called = operations.filter((operation) => {
    return operation.invokedAt <= last || isSeen(operation);
  });
  const next = called.filter((operation) => !done.has(operation));
  const byPart = (part: readonly Operation[]): Problem | undefined =>
    asProblem(compile(byCall(part), { part: true }));
  for (let size = 16; ; size *= 16) {
    const near = [...order.slice(-size), ...next];
    if (!isPossible(byPart(near))) return tell(smallest(near, byPart), byPart, found);
    if (size > order.length) break;
  }
  const byWhole = (part: readonly Operation[]): Problem | undefined =>
    asProblem(compile(called, { ...options, judged: new Set(part) }));
  // An answer that came later may need what was called later.
  const all = called.filter((operation) => {
    const { outcome, returnedAt = last } = operation;
    return outcome.kind === 'unknown' || returnedAt <= last || isSeen(operation);
  });
  return tell(all.length > 2_000 ? all : smallest(all, byWhole), byWhole, found);
}

type Make = (part: readonly Operation[]) => Problem | undefined;

/** Leaves out halves, quarters and so on while the rest stays impossible (Zeller's ddmin). */
function smallest(operations: readonly Operation[], make: Make): readonly Operation[] {
  let left = operations;
  for (let size = Math.ceil(left.length / 2); size >= 1;) {
    const before = left.length;
    for (let start = 0; start < left.length;) {
      const rest = [...left.slice(0, start), ...left.slice(start + size)];
      if (rest.length > 0 && !isPossible(make(rest))) left = rest;
      else start += size;
    }
    if (size === 1 && left.length === before) break;
    size = size === 1 ? 1 : Math.ceil(size / 2);
  }
  return left;
}

/** A search that gives up proves nothing, so its part counts as possible. */
function isPossible(problem: Problem | undefined): boolean {
  return problem !== undefined && search(problem, 100_000).kind !== 'none';
}

function asProblem(compiled: ReturnType<typeof compile>): Problem | undefined {
  return compiled.kind === 'problem' ? compiled : undefined;
}

function tell(part: readonly Operation[], make: Make, whole: Found): Explanation {
  const problem = make(byCall(part));
  const again = problem === undefined ? whole : search(problem, 100_000);
  const found = again.kind === 'none' ? again : whole;
  const impossible = found.stuck.operation;
  const operations = byCall([...new Set([...part, impossible])]);
  return {
    reason: sentence(operations, impossible, found.state),
    operations,
    impossible,
  };
}

function sentence(operations: readonly Operation[], impossible: Operation, state: State): string {
  const [first, second] = operations;
  if (operations.length === 2 && first !== undefined && second !== undefined) {
    const gap = second.invokedAt - (first.returnedAt ?? Infinity);
    if (gap > 0 && toldIndex(second) > 0 && toldIndex(second) < toldIndex(first)) {
      return tooOld(second, first);
    }
  }
  const shown = impossible.outcome.kind === 'ok' ? impossible.outcome.node?.modifiedIndex : 0;
  if (impossible.action.kind === 'get' && shown !== undefined && shown > 0 && shown < state.last) {
    return `${describe(impossible)}, but index ${state.last} had already overwritten that value`;
  }
  return `${describe(impossible)}, but the key was ${describeVersion(versionOf(state))} at that point`;
}

/** `stale` began when `earlier` had ended, and was told less. */
export function tooOld(late: Operation, known: Operation): string {
  const gap = (late.invokedAt - (known.returnedAt ?? 0)).toFixed(1);
  const place = known.key === late.key ? '' : ` on ${known.key}`;
  const shown = known.outcome.kind === 'ok' ? (known.outcome.node?.modifiedIndex ?? 0) : 0;
  const index = toldIndex(known);
  const store =
    shown > toldIndex(late) || shown === index ? '' : `, when the store was at index ${index}`;
  return `${describe(late)}, ${gap} ms after ${describe(known)}${place}${store}`;
}

/** The key in `state`, for those who read it. */
export function versionOf(state: State): Version | undefined {
  if (!state.present) return undefined;
  const { value = '?', index, createdIndex } = state;
  return {
    value,
    modifiedIndex: Math.max(index, 0),
    createdIndex: Math.max(createdIndex, 0),
  };
}

export function byCall(operations: readonly Operation[]): Operation[] {
  return [...operations].sort((a, b) => a.invokedAt - b.invokedAt);
}
