// Explains a violation with a minimal set of contradicting operations and a one-sentence reason.
// The rest of the history is only background: its writes may take effect at any time, and its reads
// are ignored.
import type { Operation, Version } from '../history/history.js';
import { describe, describeVersion, madeIndex, toldIndex } from '../history/words.js';
import { compile, type CompileOptions, type Problem } from './compile.js';
import { search, type Found } from './search.js';
import type { State } from './step.js';

export type Explanation = {
  readonly reason: string;
  /** The smallest contradicting subset found, in invocation order. */
  readonly operations: readonly Operation[];
  /** The operation in `operations` that must have taken effect, but cannot be linearized. */
  readonly impossible: Operation;
};

/** Explains why the search over all operations on a key, whose outcome is `result`, found no valid order. */
export function explain(
  operations: readonly Operation[],
  found: Found,
  options: CompileOptions,
): Explanation {
  const order = found.order.map((step) => step.operation);
  const done = new Set(order);
  const last = found.stuck.end;
  const index = found.stuck.index + found.stuck.reached;
  // Include the write that the blocked operation observed, even if it was invoked later.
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
  // Exclude operations that returned later, because their responses may depend on operations
  // invoked later.
  const all = called.filter((operation) => {
    const { outcome, returnedAt = last } = operation;
    return outcome.kind === 'unknown' || returnedAt <= last || isSeen(operation);
  });
  return tell(all.length > 2_000 ? all : smallest(all, byWhole), byWhole, found);
}

type Make = (part: readonly Operation[]) => Problem | undefined;

/** Removes halves, then quarters and so on, as long as the rest is still not linearizable (Zeller's ddmin). */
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

/** A search that gives up proves nothing, so its subset counts as linearizable. */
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

/** Describes `stale`, which was invoked after `earlier` returned, but reported a lower index. */
export function tooOld(late: Operation, known: Operation): string {
  const gap = (late.invokedAt - (known.returnedAt ?? 0)).toFixed(1);
  const place = known.key === late.key ? '' : ` on ${known.key}`;
  const shown = known.outcome.kind === 'ok' ? (known.outcome.node?.modifiedIndex ?? 0) : 0;
  const index = toldIndex(known);
  const store =
    shown > toldIndex(late) || shown === index ? '' : `, when the store was at index ${index}`;
  return `${describe(late)}, ${gap} ms after ${describe(known)}${place}${store}`;
}

/** Converts a search state to a `Version` for display. */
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
