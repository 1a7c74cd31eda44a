// Compiles the operations on one key into the input of the linearizability search: the steps, the
// observed versions, and the write that created each version. The store's indexes fix most of the
// order here, before any search.
import type { Action, Operation, Outcome, Version } from '../history/history.js';
import { Step, type Alike, type Seen } from './step.js';
import { groupAlike, placeByValue } from './unplaced.js';

/**
 * Looks up a write in the members' logs after the run. Returns its index, 'never' if it will never
 * take effect, or undefined if the logs do not tell.
 */
export type Committed = (operation: Operation) => number | 'never' | undefined;

export type CompileOptions = {
  readonly committed?: Committed | undefined;
  /** The key's version before the first operation. */
  readonly initial?: Version | undefined;
  /**
   * If set, only these operations are checked. Of the others, reads are ignored and writes may take
   * effect at any time.
   */
  readonly judged?: ReadonlySet<Operation> | undefined;
  /**
   * True if `operations` is only a subset of those on the key. The omitted ones may have written
   * any observed version, so only indexes are checked.
   */
  readonly part?: boolean | undefined;
};

/** The input of the search. */
export type Problem = {
  readonly kind: 'problem';
  /** The steps of completed operations, in invocation order. */
  readonly steps: readonly Step[];
  /** The observed versions, sorted by index. */
  readonly seen: readonly Seen[];
  /** Whether any completed write has an unknown index. */
  readonly loose: boolean;
  /** Writes with an unknown outcome and an unknown index. They may take effect at any time, or never. */
  readonly open: readonly Alike[];
  readonly initial: Version | undefined;
};

/** Operations that contradict each other in every order. */
export type Contradiction = {
  readonly kind: 'contradiction';
  readonly reason: string;
  readonly operations: readonly Operation[];
};

/** `operations` must be the operations on one key, in invocation order. */
export function compile(
  operations: readonly Operation[],
  options: CompileOptions = {},
): Problem | Contradiction {
  const compiler = new Compiler(options);
  for (const operation of operations) compiler.add(operation);
  return compiler.finish();
}

class Compiler {
  readonly #options: CompileOptions;
  readonly #seen = new Map<number, Seen>();
  readonly #steps: Step[] = [];
  readonly #unplaced: Step[] = [];
  #contradiction: Contradiction | undefined;

  constructor(options: CompileOptions) {
    this.#options = options;
    const { initial } = options;
    if (initial !== undefined) this.#see(initial, undefined);
  }

  add(operation: Operation): void {
    const { outcome, action } = operation;
    const given = this.#options.judged?.has(operation) === false;
    if (outcome.kind === 'not-taken') return;
    if (outcome.kind === 'unknown') {
      if (action.kind !== 'get') this.#addOpen(operation, action, given);
      return;
    }
    const isRead = action.kind === 'get' || outcome.kind === 'refused';
    if (isRead && given) return;
    // A non-quorum read that returned no version is checked in `non-quorum-reads.ts` instead.
    const hasIndex = outcome.kind === 'ok' && (outcome.node?.modifiedIndex ?? 0) > 0;
    if (action.kind === 'get' && !action.quorum && !hasIndex) return;
    const step = new Step(operation, operation.invokedAt, operation.returnedAt ?? Number.MAX_VALUE);
    if (outcome.kind === 'refused') askRefusal(step, action, outcome);
    else if (action.kind === 'get') this.#askRead(step, action.quorum, outcome);
    else if (this.#askWrite(step, action, outcome, given)) return;
    this.#steps.push(step);
  }

  finish(): Problem | Contradiction {
    if (this.#contradiction !== undefined) return this.#contradiction;
    const { initial } = this.#options;
    const seen = [...this.#seen.values()];
    if (!isSorted(seen)) seen.sort((a, b) => a.index - b.index);
    if (initial !== undefined && seen[0]?.index === initial.modifiedIndex) seen.shift();
    if (this.#options.part === true) return partOf(this.#steps, seen);
    const unplaced = placeByValue(this.#unplaced, seen);
    if (!Array.isArray(unplaced)) return nobodyWrote(unplaced);
    const steps = number(this.#steps);
    return {
      kind: 'problem',
      steps,
      seen,
      loose: unplaced.some((step) => step.end !== Infinity),
      open: groupAlike(unplaced, steps, seen),
      initial,
    };
  }

  #addOpen(operation: Operation, action: Write, given: boolean): void {
    const committed = this.#options.committed?.(operation);
    if (committed === 'never') return;
    const step = new Step(operation, given ? -Infinity : operation.invokedAt, Infinity);
    setEffect(step, action);
    if (!given) askAction(step, action);
    if (committed === undefined) this.#unplaced.push(step);
    else this.#make(step, committed, 0, given);
  }

  #askRead(step: Step, quorum: boolean, outcome: Answer): void {
    const { node } = outcome;
    if (node === undefined) {
      step.presence = 'absent';
    } else if (node.modifiedIndex === 0) {
      step.presence = 'present';
      step.value = node.value;
    } else {
      this.#see(node, step.operation);
      if (quorum) step.index = node.modifiedIndex;
      else step.reached = node.modifiedIndex;
    }
    if (quorum) step.judgedAt = outcome.index ?? 0;
  }

  /** Returns true if the write is only assumed, and so needs no step in the search. */
  #askWrite(step: Step, action: Write, outcome: Answer, given: boolean): boolean {
    const { node, previous } = outcome;
    setEffect(step, action);
    if (node !== undefined && node.value !== step.newValue) {
      const [asked, told] = [step.newValue ?? '', node.value].map((text) => JSON.stringify(text));
      this.#contradict(`a write of ${asked} returned the value ${told}`, [step.operation]);
    }
    if (given) {
      step.call = -Infinity;
      step.end = Infinity;
    } else {
      askAction(step, action);
      if (step.index !== 0) {
        const compared = { value: step.value, modifiedIndex: step.index, createdIndex: 0 };
        this.#see(compared, step.operation);
      }
      if (previous !== undefined) this.#askPrevious(step, previous);
    }
    const index = (node?.modifiedIndex ?? 0) || (outcome.index ?? 0);
    if (index === 0) this.#unplaced.push(step);
    else this.#make(step, index, node?.createdIndex ?? 0, given);
    return given;
  }

  #askPrevious(step: Step, previous: Version): void {
    step.presence = 'present';
    if (previous.modifiedIndex === 0) {
      step.value ??= previous.value;
      return;
    }
    this.#see(previous, step.operation);
    if (step.index !== 0 && step.index !== previous.modifiedIndex) {
      this.#contradict(
        `the compare with index ${step.index} succeeded, but the response reports ` +
          `index ${previous.modifiedIndex} as the previous index`,
        [step.operation],
      );
    }
    step.index = previous.modifiedIndex;
  }

  /** Records that `step` wrote the version with this `index`. */
  #make(step: Step, index: number, createdIndex: number, given: boolean): void {
    const created = createdIndex === 0 && step.effect === 'renew' ? index : createdIndex;
    const removed = step.effect === 'remove';
    const version = removed
      ? this.#seeRemoval(index, step.operation)
      : this.#see(
          { value: step.newValue ?? '', modifiedIndex: index, createdIndex: created },
          step.operation,
        );
    const isEither = removed || step.effect === 'put';
    if (!isEither && created !== 0 && (created === index) !== (step.effect === 'renew')) {
      this.#contradict(
        step.effect === 'renew'
          ? `a write that creates or replaces the key returned the createdIndex ${created} instead of its own index ` +
              '(record a write of the v3 API as "put")'
          : 'a write that updates an existing key returned its own index as the createdIndex',
        [step.operation],
      );
    }
    if (version.maker !== undefined || version.given) {
      const other = version.maker?.operation ?? version.witness;
      this.#contradict(`two writes both returned index ${index}`, [
        ...(other === undefined ? [] : [other]),
        step.operation,
      ]);
    }
    step.placed = true;
    if (given) version.given = true;
    else version.maker = step;
  }

  #see(told: Told, witness: Operation | undefined): Seen {
    const { modifiedIndex: index, createdIndex, value } = told;
    const known = this.#seen.get(index);
    const before = this.#options.initial?.modifiedIndex ?? 0;
    if (createdIndex > before && createdIndex !== index && !this.#seen.has(createdIndex)) {
      // The createdIndex implies a creating write, which no other response may have shown.
      this.#seen.set(createdIndex, newSeen(createdIndex, createdIndex, undefined, witness));
    }
    if (known !== undefined) {
      this.#compare(known, told, witness);
      if (known.createdIndex === 0) known.createdIndex = createdIndex;
      known.value ??= value;
      return known;
    }
    const version = newSeen(index, createdIndex, value, witness);
    this.#seen.set(index, version);
    return version;
  }

  #seeRemoval(index: number, witness: Operation): Seen {
    const known = this.#seen.get(index);
    if (known === undefined) {
      const version = newSeen(index, 0, undefined, witness);
      version.removed = true;
      this.#seen.set(index, version);
      return version;
    }
    if (!known.removed) {
      this.#contradict(
        `index ${index} was returned for both a deletion and a value`,
        both(known.witness, witness),
      );
    }
    return known;
  }

  #compare(known: Seen, told: Told, witness: Operation | undefined): void {
    const { modifiedIndex: index, createdIndex, value } = told;
    const operations = both(known.witness, witness);
    if (known.removed) {
      this.#contradict(`index ${index} was returned for both a deletion and a value`, operations);
    } else if (known.value !== undefined && value !== undefined && known.value !== value) {
      const values = `${JSON.stringify(known.value)} and ${JSON.stringify(value)}`;
      this.#contradict(`index ${index} was seen with two values, ${values}`, operations);
    } else if (
      known.createdIndex !== 0 &&
      createdIndex !== 0 &&
      known.createdIndex !== createdIndex
    ) {
      const two = `${known.createdIndex} and ${createdIndex}`;
      this.#contradict(`index ${index} was seen with two createdIndex values, ${two}`, operations);
    }
  }

  #contradict(reason: string, operations: readonly Operation[]): void {
    this.#contradiction ??= { kind: 'contradiction', reason, operations };
  }
}

type Write = Exclude<Action, { kind: 'get' }>;
type Answer = Extract<Outcome, { kind: 'ok' }>;
type Told = Omit<Version, 'value'> & { readonly value: string | undefined };
type Refusal = Extract<Outcome, { kind: 'refused' }>;

function newSeen(
  index: number,
  createdIndex: number,
  value: string | undefined,
  witness: Operation | undefined,
): Seen {
  return {
    index,
    createdIndex,
    value,
    removed: false,
    maker: undefined,
    given: false,
    witness,
  };
}

function both(one: Operation | undefined, other: Operation | undefined): Operation[] {
  return [one, other].filter((operation) => operation !== undefined);
}

function isSorted(seen: readonly Seen[]): boolean {
  let last = 0;
  for (const { index } of seen) {
    if (index < last) return false;
    last = index;
  }
  return true;
}

function setEffect(step: Step, action: Write): void {
  if ('value' in action) {
    const isPut = action.kind === 'set' && action.isPut === true;
    const isNew = action.kind === 'set' || action.kind === 'create';
    step.effect = isPut ? 'put' : isNew ? 'renew' : 'rewrite';
    step.newValue = action.value;
  } else step.effect = 'remove';
}

/** Records the state that the key must have for `action` to succeed. */
function askAction(step: Step, action: Write): void {
  if (action.kind === 'set') return;
  step.presence = action.kind === 'create' ? 'absent' : 'present';
  if (action.kind === 'compareAndSwap' || action.kind === 'compareAndDelete') {
    step.value = action.previous.value;
    step.index = action.previous.modifiedIndex ?? 0;
  }
}

function askRefusal(step: Step, action: Action, outcome: Refusal): void {
  step.presence = outcome.reason === 'not-found' ? 'absent' : 'present';
  step.judgedAt = outcome.index ?? 0;
  if (outcome.reason === 'compare-failed' && 'previous' in action) step.unlike = action.previous;
}

function number(steps: Step[]): Step[] {
  steps.forEach((step, place) => (step.place = place));
  return steps;
}

/** Builds a problem that checks only the order of indexes. */
function partOf(all: readonly Step[], seen: Seen[]): Problem {
  const steps = all.filter((step) =>
    step.effect === 'none' ? step.index + step.judgedAt + step.reached > 0 : step.placed,
  );
  for (const step of steps) {
    step.presence = 'any';
    step.value = undefined;
    step.unlike = undefined;
  }
  for (const version of seen) version.given = version.maker === undefined;
  return {
    kind: 'problem',
    steps: number(steps),
    seen,
    loose: false,
    open: [],
    initial: undefined,
  };
}

function nobodyWrote(version: Seen): Contradiction {
  const value = version.value === undefined ? 'something' : JSON.stringify(version.value);
  return {
    kind: 'contradiction',
    reason: `${value} was seen with index ${version.index}, but no client wrote it`,
    operations: version.witness === undefined ? [] : [version.witness],
  };
}
