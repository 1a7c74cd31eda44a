// Searches for an order of the steps that explains every response. This is the Wing and Gong
// algorithm with Lowe's memoization ("Testing for linearizability", 2017), plus two shortcuts that
// v2 responses allow:
//
// - A read that is valid now is taken immediately, because it changes nothing.
// - Versions occur in index order, so a write with a known index has only one position.
//
// The only remaining choices are writes without an index. A write that may never have taken effect
// is only tried where it enables a step that is otherwise impossible. This loses nothing, because
// any valid order can be reduced to one in which that holds for every such write.
import type { Problem } from './compile.js';
import { fits, isTooLate, Step, unseen, type Alike, type Seen, type State } from './step.js';
import { canMake } from './unplaced.js';

export type Found = {
  /** 'order' if a valid order exists, 'none' if not, and 'unknown' if the step limit was reached. */
  readonly kind: 'order' | 'none' | 'unknown';
  readonly steps: number;
  /**
   * The valid order, or else the longest prefix found. It may omit writes with an unknown outcome
   * that no other step depends on.
   */
  readonly order: readonly Step[];
  /** The key's state after `order`. */
  readonly state: State;
  /** If no order exists, the step that had to come next but could not. */
  readonly stuck: Step;
};

export function search(problem: Problem, stepsMax: number): Found {
  return new Search(problem, stepsMax).run();
}

/** A candidate for the next write. `step` writes `version`, or an unobserved version if that is undefined. */
type Move = { readonly step: Step | undefined; readonly version: Seen | undefined };

/** A point at which the search had several moves, and to which it can backtrack. */
type Fork = {
  readonly taken: number;
  readonly state: State;
  moves: readonly Move[];
  next: number;
  /**
   * True once no guesses are left to add to `moves`. Guesses are writes that may never have taken
   * effect, and are tried last.
   */
  guessed: boolean;
  /** Whether `#visit` has recorded this point. */
  visited: boolean;
};

class Search {
  readonly #problem: Problem;
  readonly #stepsMax: number;
  /** The sentinel at the head of the linked list of untaken steps, which is in invocation order. */
  readonly #head: Step;
  readonly #taken: Step[] = [];
  readonly #forks: Fork[] = [];
  /**
   * The configurations visited since the first dead end, by `#memoKey`. Each entry records how many
   * writes of each group were used. A revisit that has used at least as many cannot find anything
   * new.
   */
  readonly #visited = new Map<string, ReadonlyMap<Alike, number>[]>();
  /** The group of each unknown-outcome write that is currently taken. */
  readonly #spent: Alike[] = [];
  /** Whether one unknown-outcome write can enable another. */
  readonly #chains: boolean;
  #state: State;
  #steps = 0;
  /** The number of taken steps that belong to completed operations. */
  #ended = 0;
  /** The earliest end time of an untaken step. Steps invoked after this time must wait. */
  #limit = Infinity;
  #urgent: Step;
  /** Whether a pending step waits for something other than an observed version. */
  #waits = false;
  /** The number of completed operations in the longest order. */
  #most = 0;
  /** The length of the common prefix of `#taken` and the longest order. */
  #shared = 0;
  #longest: { order: Step[]; state: State; stuck: Step };

  constructor(problem: Problem, stepsMax: number) {
    this.#problem = problem;
    this.#stepsMax = stepsMax;
    this.#head = link(problem.steps);
    this.#chains = problem.open.some((alike) => alike.steps[0]?.presence !== 'any');
    const { initial } = problem;
    this.#state = {
      versions: 0,
      last: initial?.modifiedIndex ?? 0,
      index: initial?.modifiedIndex ?? 0,
      present: initial !== undefined,
      value: initial?.value,
      createdIndex: initial?.createdIndex ?? 0,
    };
    this.#urgent = this.#head;
    this.#longest = { order: [], state: this.#state, stuck: this.#head };
  }

  run(): Found {
    for (;;) {
      const possible = this.#takeReads();
      if (this.#head.after === undefined) return this.#found('order');
      if (this.#steps > this.#stepsMax) return this.#found('unknown');
      const move = (possible ? this.#choose() : undefined) ?? this.#retreat();
      if (move === undefined) return this.#found('none');
      this.#make(move);
    }
  }

  #found(kind: Found['kind']): Found {
    const steps = this.#steps;
    if (kind === 'order') {
      return { kind, steps, order: this.#taken, state: this.#state, stuck: this.#urgent };
    }
    return { kind, steps, ...this.#longest };
  }

  /**
   * Takes every read that is valid now. Returns false if a read can no longer happen because its
   * version was overwritten.
   */
  #takeReads(): boolean {
    const state = this.#state;
    const upcoming = this.#problem.seen[state.versions]?.index ?? Infinity;
    let limit = Infinity;
    this.#waits = false;
    let step = this.#head.after;
    for (; step !== undefined && step.call <= limit; step = step.after) {
      this.#steps += 1;
      if (step.effect === 'none') {
        if (fits(step, state, upcoming)) {
          this.#take(step);
          continue;
        }
        if (isTooLate(step, state)) {
          this.#urgent = step;
          return false;
        }
        if (step.index === 0) this.#waits = true;
      } else if (!step.placed) {
        this.#waits = true;
      }
      if (step.end < limit) {
        limit = step.end;
        this.#urgent = step;
      }
    }
    this.#limit = limit;
    return true;
  }

  /** Picks the next write. If there are alternatives, records a choice point. */
  #choose(): Move | undefined {
    let moves = this.#moves();
    let guessed = this.#problem.open.length === 0;
    if (!guessed && !this.#waits && !this.#chains && moves.length > 0) guessed = true;
    if (!guessed && moves.length === 0) {
      moves = this.#guesses();
      guessed = true;
    }
    if (moves.length > 1 || !guessed) {
      const visited = guessed || this.#visited.size > 0;
      if (visited && !this.#visit()) return undefined;
      const taken = this.#taken.length;
      this.#forks.push({ taken, state: this.#state, moves, next: 1, guessed, visited });
    }
    return moves[0];
  }

  /** Backtracks to the last choice point that has an untried move, and returns that move. */
  #retreat(): Move | undefined {
    this.#noteLongest();
    for (let fork = this.#forks.at(-1); fork !== undefined; fork = this.#forks.at(-1)) {
      while (this.#taken.length > fork.taken) this.#giveBack();
      this.#state = fork.state;
      if (!fork.visited) this.#visit();
      fork.visited = true;
      if (fork.next === fork.moves.length && !fork.guessed) {
        this.#takeReads();
        fork.moves = this.#guesses();
        fork.next = 0;
        fork.guessed = true;
      }
      const move = fork.moves[fork.next];
      fork.next += 1;
      if (move !== undefined) return move;
      this.#forks.pop();
    }
    return undefined;
  }

  /** Returns the writes that may come next, excluding guesses (writes that may never have taken effect). */
  #moves(): readonly Move[] {
    const state = this.#state;
    const version = this.#problem.seen[state.versions];
    const moves: Move[] = [];
    if (version !== undefined) {
      if (version.given) moves.push({ step: undefined, version });
      else if (version.maker !== undefined) {
        if (this.#canMake(version.maker, version, state)) {
          moves.push({ step: version.maker, version });
        }
      } else {
        for (const { steps, used } of this.#problem.open) {
          const step = steps[used];
          if (step !== undefined && this.#canMake(step, version, state)) {
            moves.push({ step, version });
          }
        }
      }
    }
    if (this.#problem.loose) this.#addLoose(moves, version);
    return moves;
  }

  #addLoose(moves: Move[], version: Seen | undefined): void {
    const state = this.#state;
    for (
      let step = this.#head.after;
      step !== undefined && step.call <= this.#limit;
      step = step.after
    ) {
      if (step.effect === 'none' || step.placed) continue;
      if (version?.maker === undefined && version?.given === false) {
        if (this.#canMake(step, version, state)) moves.push({ step, version });
      }
      if (fits(step, state, Infinity)) moves.push({ step, version: undefined });
    }
  }

  /** Returns the unknown-outcome writes that may come next and that enable a step that is impossible now. */
  #guesses(): Move[] {
    const moves: Move[] = [];
    for (const { steps, used } of this.#problem.open) {
      const step = steps[used];
      if (step === undefined || step.call > this.#limit) continue;
      if (!fits(step, this.#state, Infinity)) continue;
      const move = { step, version: undefined };
      if (this.#helps(stateAfter(move, this.#state))) moves.push(move);
    }
    return moves;
  }

  /** Whether some step is possible in `nextState` but not in the current state. */
  #helps(next: State): boolean {
    const state = this.#state;
    const version = this.#problem.seen[state.versions];
    const upcoming = version?.index ?? Infinity;
    const opens = (step: Step | undefined): boolean =>
      step !== undefined &&
      step.call <= this.#limit &&
      fits(step, next, upcoming) &&
      !fits(step, state, upcoming);
    if (opens(version?.maker)) return true;
    for (let step = this.#head.after; step !== undefined; step = step.after) {
      if (step.call > this.#limit) break;
      if (opens(step)) return true;
    }
    return this.#chains && this.#problem.open.some(({ steps, used }) => opens(steps[used]));
  }

  #canMake(step: Step, version: Seen, state: State): boolean {
    if (step.call > this.#limit || !fits(step, state, Infinity)) return false;
    if (!step.placed && !canMake(step, version)) return false;
    if (version.createdIndex === 0) return true;
    if (step.effect === 'put' && !state.present) return version.createdIndex === version.index;
    if (step.effect !== 'put' && step.effect !== 'rewrite') return true;
    return state.createdIndex === 0 || state.createdIndex === version.createdIndex;
  }

  #make(move: Move): void {
    this.#state = stateAfter(move, this.#state);
    if (move.step !== undefined) this.#take(move.step);
  }

  #take(step: Step): void {
    this.#taken.push(step);
    if (step.alike !== undefined) {
      step.alike.used += 1;
      this.#spent.push(step.alike);
    }
    if (step.before === undefined) return; // A write with an unknown outcome is not in the list of pending steps.
    this.#ended += 1;
    step.before.after = step.after;
    if (step.after !== undefined) step.after.before = step.before;
  }

  /** Undoes the last `#take`. */
  #giveBack(): void {
    const step = this.#taken.pop();
    if (step === undefined) return;
    this.#shared = Math.min(this.#shared, this.#taken.length);
    if (step.alike !== undefined) {
      step.alike.used -= 1;
      this.#spent.pop();
    }
    if (step.before === undefined) return;
    this.#ended -= 1;
    step.before.after = step;
    if (step.after !== undefined) step.after.before = step;
  }

  /**
   * Encodes the pending steps and the key's state, ignoring unknown-outcome writes. Configurations
   * with the same key have the same continuations.
   */
  #rest(): string {
    const { versions, index, present, value, createdIndex } = this.#state;
    const left: number[] = [];
    for (let step = this.#head.after; step !== undefined; step = step.after) {
      if (step.place - left.length === this.#ended) break; // This step and all later ones are untaken.
      left.push(step.place);
    }
    const state = [versions, index === unseen, present, createdIndex, value ?? null];
    return `${this.#ended} ${left.join()} ${JSON.stringify(state)}`;
  }

  /** Records the current configuration. Returns false if an earlier visit has already covered it. */
  #visit(): boolean {
    const rest = this.#rest();
    const before = this.#visited.get(rest) ?? [];
    for (const used of before) {
      let isMore = true;
      for (const [alike, count] of used) isMore &&= alike.used >= count;
      if (isMore) return false;
    }
    before.push(new Map(this.#spent.map((alike) => [alike, alike.used])));
    this.#visited.set(rest, before);
    return true;
  }

  #noteLongest(): void {
    const { order } = this.#longest;
    if (this.#ended <= this.#most && this.#longest.stuck !== this.#head) return;
    this.#most = this.#ended;
    order.length = this.#shared;
    for (let at = this.#shared; at < this.#taken.length; at += 1)
      order.push(this.#taken[at] as Step);
    this.#shared = order.length;
    this.#longest = { order, state: this.#state, stuck: this.#urgent };
  }
}

function stateAfter({ step, version }: Move, state: State): State {
  const present = step === undefined ? version?.removed === false : step.effect !== 'remove';
  const value = step === undefined ? version?.value : step.newValue;
  const index = version?.index ?? unseen;
  let createdIndex = version?.createdIndex ?? 0;
  if (createdIndex === 0) {
    const isNew = step?.effect === 'renew' || (step?.effect === 'put' && !state.present);
    createdIndex = isNew ? index : state.createdIndex;
  }
  return version === undefined
    ? { versions: state.versions, last: state.last, index, present, value, createdIndex }
    : { versions: state.versions + 1, last: index, index, present, value, createdIndex };
}

/** Links `steps` in order after a sentinel, and returns the sentinel. */
function link(steps: readonly Step[]): Step {
  const nothing = { kind: 'get', quorum: true } as const;
  const outcome = { kind: 'unknown' } as const;
  const head = new Step(
    { client: 0, key: '', action: nothing, invokedAt: 0, returnedAt: undefined, outcome },
    -Infinity,
    Infinity,
  );
  let last = head;
  for (const step of steps) {
    last.after = step;
    step.before = last;
    last = step;
  }
  return head;
}
