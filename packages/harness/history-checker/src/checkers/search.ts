// Searches for an order of the steps that is consistent with every response. This is the Wing and
// Gong algorithm with Lowe's memoization ("Testing for linearizability", 2017), plus two shortcuts
// that v2 responses allow:
//
// - A read that is valid now is taken immediately, because it changes nothing.
// - Versions occur in index order, so a write with a known index has only one position.
//
// So the search only branches on writes without an index. A write with an unknown outcome is only
// tried if it enables a step that would otherwise be impossible. This misses no valid order,
// because such a write may also never have taken effect.
import type { SearchProblem } from './search-problem.js';
import {
  canApply,
  isObservedVersionOverwritten,
  Step,
  unobservedIndex,
  type WriteGroup,
  type ObservedVersion,
  type KeyState,
} from './step.js';
import { canWriteVersion } from './unindexed-writes.js';

export type SearchResult = {
  /** 'order' if a valid order exists, 'none' if not, and 'unknown' if the step limit was reached. */
  readonly kind: 'order' | 'none' | 'unknown';
  readonly steps: number;
  /**
   * The valid order, or else the longest prefix found. It may omit writes with an unknown outcome
   * that no other step depends on.
   */
  readonly order: readonly Step[];
  /** The key's state after `order`. */
  readonly state: KeyState;
  /** If no order exists, the step that had to come next but could not. */
  readonly blockedStep: Step;
};

export function search(problem: SearchProblem, stepsMax: number): SearchResult {
  return new Search(problem, stepsMax).run();
}

/**
 * A write that the search may apply next. `step` is undefined if the write is not among the checked
 * operations. `version` is undefined if no response showed the version that it wrote.
 */
type Move = { readonly step: Step | undefined; readonly version: ObservedVersion | undefined };

/** A point at which the search had several moves, and to which it can backtrack. */
type ChoicePoint = {
  readonly linearizedCount: number;
  readonly state: KeyState;
  moves: readonly Move[];
  nextMoveIndex: number;
  /**
   * Whether the speculative moves have been added or ruled out. They are tried after all other
   * moves. A speculative move is a write that may never have taken effect.
   */
  hasSpeculated: boolean;
  /** Whether this point has been added to `#visited`. */
  isVisited: boolean;
};

class Search {
  readonly #problem: SearchProblem;
  readonly #stepsMax: number;
  /** The sentinel at the head of the linked list of pending steps, which are in invocation order. */
  readonly #head: Step;
  readonly #linearized: Step[] = [];
  readonly #choicePoints: ChoicePoint[] = [];
  /**
   * The search states visited since the first dead end, keyed by `#memoKey`. For each visit, it
   * records how many unknown-outcome writes had been used from each group. A later visit that has
   * used at least as many cannot find anything new.
   */
  readonly #visited = new Map<string, ReadonlyMap<WriteGroup, number>[]>();
  /** The group of each unknown-outcome write in `#linearized`. */
  readonly #usedGroups: WriteGroup[] = [];
  /** Whether any unknown-outcome write has a precondition. If so, one unknown-outcome write may enable another. */
  readonly #hasDependentWrites: boolean;
  #state: KeyState;
  #steps = 0;
  /** The number of steps in `#linearized` that belong to completed operations. */
  #completedCount = 0;
  /** The earliest end time of any pending step. A step that was invoked after this time cannot be taken yet. */
  #earliestEnd = Infinity;
  #earliestEndingStep: Step;
  /** Whether any pending step lacks a known index. An unknown-outcome write might make such a step possible. */
  #hasUnindexedPendingStep = false;
  /** The number of completed operations in `#longest`, the longest valid order found so far. */
  #longestCompletedCount = 0;
  /** The length of the common prefix of `#linearized` and the longest order. */
  #sharedPrefixLength = 0;
  #longest: { order: Step[]; state: KeyState; blockedStep: Step };

  constructor(problem: SearchProblem, stepsMax: number) {
    this.#problem = problem;
    this.#stepsMax = stepsMax;
    this.#head = linkSteps(problem.steps);
    this.#hasDependentWrites = problem.unknownWriteGroups.some(
      (group) => group.steps[0]?.expectedPresence !== 'any',
    );
    const { initial } = problem;
    this.#state = {
      versionCount: 0,
      lastIndex: initial?.modifiedIndex ?? 0,
      index: initial?.modifiedIndex ?? 0,
      present: initial !== undefined,
      value: initial?.value,
      createdIndex: initial?.createdIndex ?? 0,
    };
    this.#earliestEndingStep = this.#head;
    this.#longest = { order: [], state: this.#state, blockedStep: this.#head };
  }

  run(): SearchResult {
    for (;;) {
      const isViable = this.#linearizeReads();
      if (this.#head.next === undefined) return this.#toResult('order');
      if (this.#steps > this.#stepsMax) return this.#toResult('unknown');
      const move = (isViable ? this.#chooseMove() : undefined) ?? this.#backtrack();
      if (move === undefined) return this.#toResult('none');
      this.#applyMove(move);
    }
  }

  #toResult(kind: SearchResult['kind']): SearchResult {
    const steps = this.#steps;
    if (kind === 'order') {
      return {
        kind,
        steps,
        order: this.#linearized,
        state: this.#state,
        blockedStep: this.#earliestEndingStep,
      };
    }
    return { kind, steps, ...this.#longest };
  }

  /**
   * Linearizes every read that is valid in the current state. Returns false at a dead end, meaning
   * that a pending read saw a version that has already been overwritten.
   */
  #linearizeReads(): boolean {
    const state = this.#state;
    const nextVersionIndex = this.#problem.versions[state.versionCount]?.index ?? Infinity;
    let earliestEnd = Infinity;
    this.#hasUnindexedPendingStep = false;
    let step = this.#head.next;
    for (; step !== undefined && step.start <= earliestEnd; step = step.next) {
      this.#steps += 1;
      if (step.effect === 'none') {
        if (canApply(step, state, nextVersionIndex)) {
          this.#linearize(step);
          continue;
        }
        if (isObservedVersionOverwritten(step, state)) {
          this.#earliestEndingStep = step;
          return false;
        }
        if (step.expectedIndex === 0) this.#hasUnindexedPendingStep = true;
      } else if (!step.isIndexed) {
        this.#hasUnindexedPendingStep = true;
      }
      if (step.end < earliestEnd) {
        earliestEnd = step.end;
        this.#earliestEndingStep = step;
      }
    }
    this.#earliestEnd = earliestEnd;
    return true;
  }

  /** Picks the next write. If there are alternatives, records a choice point. */
  #chooseMove(): Move | undefined {
    let moves = this.#findMoves();
    let hasSpeculated = this.#problem.unknownWriteGroups.length === 0;
    if (
      !hasSpeculated &&
      !this.#hasUnindexedPendingStep &&
      !this.#hasDependentWrites &&
      moves.length > 0
    )
      hasSpeculated = true;
    if (!hasSpeculated && moves.length === 0) {
      moves = this.#findSpeculativeMoves();
      hasSpeculated = true;
    }
    if (moves.length > 1 || !hasSpeculated) {
      const isVisited = hasSpeculated || this.#visited.size > 0;
      if (isVisited && !this.#markVisited()) return undefined;
      const linearizedCount = this.#linearized.length;
      this.#choicePoints.push({
        linearizedCount,
        state: this.#state,
        moves,
        nextMoveIndex: 1,
        hasSpeculated,
        isVisited,
      });
    }
    return moves[0];
  }

  /** Backtracks to the last choice point that has an untried move, and returns that move. */
  #backtrack(): Move | undefined {
    this.#recordLongest();
    for (
      let choicePoint = this.#choicePoints.at(-1);
      choicePoint !== undefined;
      choicePoint = this.#choicePoints.at(-1)
    ) {
      while (this.#linearized.length > choicePoint.linearizedCount) this.#undoLinearize();
      this.#state = choicePoint.state;
      if (!choicePoint.isVisited) this.#markVisited();
      choicePoint.isVisited = true;
      if (choicePoint.nextMoveIndex === choicePoint.moves.length && !choicePoint.hasSpeculated) {
        this.#linearizeReads();
        choicePoint.moves = this.#findSpeculativeMoves();
        choicePoint.nextMoveIndex = 0;
        choicePoint.hasSpeculated = true;
      }
      const move = choicePoint.moves[choicePoint.nextMoveIndex];
      choicePoint.nextMoveIndex += 1;
      if (move !== undefined) return move;
      this.#choicePoints.pop();
    }
    return undefined;
  }

  /**
   * Returns the writes that may come next. Speculative moves (writes that may never have taken
   * effect) are not included.
   */
  #findMoves(): readonly Move[] {
    const state = this.#state;
    const version = this.#problem.versions[state.versionCount];
    const moves: Move[] = [];
    if (version !== undefined) {
      if (version.isUnchecked) moves.push({ step: undefined, version });
      else if (version.writer !== undefined) {
        if (this.#canWrite(version.writer, version, state)) {
          moves.push({ step: version.writer, version });
        }
      } else {
        for (const { steps, usedCount } of this.#problem.unknownWriteGroups) {
          const step = steps[usedCount];
          if (step !== undefined && this.#canWrite(step, version, state)) {
            moves.push({ step, version });
          }
        }
      }
    }
    if (this.#problem.hasUnindexedWrites) this.#addUnindexedMoves(moves, version);
    return moves;
  }

  #addUnindexedMoves(moves: Move[], version: ObservedVersion | undefined): void {
    const state = this.#state;
    for (
      let step = this.#head.next;
      step !== undefined && step.start <= this.#earliestEnd;
      step = step.next
    ) {
      if (step.effect === 'none' || step.isIndexed) continue;
      if (version?.writer === undefined && version?.isUnchecked === false) {
        if (this.#canWrite(step, version, state)) moves.push({ step, version });
      }
      if (canApply(step, state, Infinity)) moves.push({ step, version: undefined });
    }
  }

  /**
   * Returns the speculative moves worth trying: unknown-outcome writes that may come next, and that
   * would enable a currently impossible step.
   */
  #findSpeculativeMoves(): Move[] {
    const moves: Move[] = [];
    for (const { steps, usedCount } of this.#problem.unknownWriteGroups) {
      const step = steps[usedCount];
      if (step === undefined || step.start > this.#earliestEnd) continue;
      if (!canApply(step, this.#state, Infinity)) continue;
      const move = { step, version: undefined };
      if (this.#enablesAnyStep(stateAfter(move, this.#state))) moves.push(move);
    }
    return moves;
  }

  /** Whether some step is possible in `nextState` but not in the current state. */
  #enablesAnyStep(nextState: KeyState): boolean {
    const state = this.#state;
    const version = this.#problem.versions[state.versionCount];
    const nextVersionIndex = version?.index ?? Infinity;
    const isEnabled = (step: Step | undefined): boolean =>
      step !== undefined &&
      step.start <= this.#earliestEnd &&
      canApply(step, nextState, nextVersionIndex) &&
      !canApply(step, state, nextVersionIndex);
    if (isEnabled(version?.writer)) return true;
    // A deletion can also enable a put that created the key. `isEnabled` misses this case, because a put is
    // possible in every state, but it gets a new createdIndex only after a deletion.
    if (state.present && !nextState.present && mayBeCreatedByPut(version)) return true;
    for (let step = this.#head.next; step !== undefined; step = step.next) {
      if (step.start > this.#earliestEnd) break;
      if (isEnabled(step)) return true;
    }
    return (
      this.#hasDependentWrites &&
      this.#problem.unknownWriteGroups.some(({ steps, usedCount }) => isEnabled(steps[usedCount]))
    );
  }

  #canWrite(step: Step, version: ObservedVersion, state: KeyState): boolean {
    if (step.start > this.#earliestEnd || !canApply(step, state, Infinity)) return false;
    if (!step.isIndexed && !canWriteVersion(step, version)) return false;
    if (version.createdIndex === 0) return true;
    if (step.effect === 'put' && !state.present) return version.createdIndex === version.index;
    if (step.effect !== 'put' && step.effect !== 'rewrite') return true;
    return state.createdIndex === 0 || state.createdIndex === version.createdIndex;
  }

  #applyMove(move: Move): void {
    this.#state = stateAfter(move, this.#state);
    if (move.step !== undefined) this.#linearize(move.step);
  }

  #linearize(step: Step): void {
    this.#linearized.push(step);
    if (step.group !== undefined) {
      step.group.usedCount += 1;
      this.#usedGroups.push(step.group);
    }
    if (step.previous === undefined) return; // A write with an unknown outcome is not in the list of pending steps.
    this.#completedCount += 1;
    step.previous.next = step.next;
    if (step.next !== undefined) step.next.previous = step.previous;
  }

  #undoLinearize(): void {
    const step = this.#linearized.pop();
    if (step === undefined) return;
    this.#sharedPrefixLength = Math.min(this.#sharedPrefixLength, this.#linearized.length);
    if (step.group !== undefined) {
      step.group.usedCount -= 1;
      this.#usedGroups.pop();
    }
    if (step.previous === undefined) return;
    this.#completedCount -= 1;
    step.previous.next = step;
    if (step.next !== undefined) step.next.previous = step;
  }

  /**
   * Encodes the search state as a memoization key. It covers the pending steps and the key's state.
   * It omits which unknown-outcome writes were used, which `#visited` tracks separately.
   */
  #memoKey(): string {
    const { versionCount, index, present, value, createdIndex } = this.#state;
    const pendingPositions: number[] = [];
    for (let step = this.#head.next; step !== undefined; step = step.next) {
      if (step.position - pendingPositions.length === this.#completedCount) break; // No later step has been taken, so the rest need not be listed.
      pendingPositions.push(step.position);
    }
    const state = [versionCount, index === unobservedIndex, present, createdIndex, value ?? null];
    return `${this.#completedCount} ${pendingPositions.join()} ${JSON.stringify(state)}`;
  }

  /**
   * Marks the current search state as visited. Returns false if an earlier visit has already
   * explored everything that is reachable from here.
   */
  #markVisited(): boolean {
    const memoKey = this.#memoKey();
    const earlierVisits = this.#visited.get(memoKey) ?? [];
    for (const usedCounts of earlierVisits) {
      let isDominated = true;
      for (const [group, count] of usedCounts) isDominated &&= group.usedCount >= count;
      if (isDominated) return false;
    }
    earlierVisits.push(new Map(this.#usedGroups.map((group) => [group, group.usedCount])));
    this.#visited.set(memoKey, earlierVisits);
    return true;
  }

  #recordLongest(): void {
    const { order } = this.#longest;
    if (
      this.#completedCount <= this.#longestCompletedCount &&
      this.#longest.blockedStep !== this.#head
    )
      return;
    this.#longestCompletedCount = this.#completedCount;
    order.length = this.#sharedPrefixLength;
    for (let i = this.#sharedPrefixLength; i < this.#linearized.length; i += 1)
      order.push(this.#linearized[i] as Step);
    this.#sharedPrefixLength = order.length;
    this.#longest = { order, state: this.#state, blockedStep: this.#earliestEndingStep };
  }
}

function mayBeCreatedByPut(version: ObservedVersion | undefined): boolean {
  if (version === undefined || version.createdIndex !== version.index) return false;
  return version.writer === undefined || version.writer.effect === 'put';
}

function stateAfter({ step, version }: Move, state: KeyState): KeyState {
  const present = step === undefined ? version?.isDeletion === false : step.effect !== 'remove';
  const value = step === undefined ? version?.value : step.newValue;
  const index = version?.index ?? unobservedIndex;
  let createdIndex = version?.createdIndex ?? 0;
  if (createdIndex === 0) {
    const isNew = step?.effect === 'renew' || (step?.effect === 'put' && !state.present);
    createdIndex = isNew ? index : state.createdIndex;
  }
  return version === undefined
    ? {
        versionCount: state.versionCount,
        lastIndex: state.lastIndex,
        index,
        present,
        value,
        createdIndex,
      }
    : {
        versionCount: state.versionCount + 1,
        lastIndex: index,
        index,
        present,
        value,
        createdIndex,
      };
}

/** Links `steps` in order after a sentinel, and returns the sentinel. */
function linkSteps(steps: readonly Step[]): Step {
  const dummyAction = { kind: 'get', quorum: true } as const;
  const outcome = { kind: 'unknown' } as const;
  const head = new Step(
    { client: 0, key: '', action: dummyAction, invokedAt: 0, returnedAt: undefined, outcome },
    -Infinity,
    Infinity,
  );
  let last = head;
  for (const step of steps) {
    last.next = step;
    step.previous = last;
    last = step;
  }
  return head;
}
