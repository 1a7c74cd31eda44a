// The runtime that instrumented code calls to find out which mutation is active. It also records
// which mutations a test reaches, and stops a test that exceeds its step limit.

/** Thrown from instrumented code when a test exceeds its step limit. */
export class EndOfTry extends Error {}

/** Instrumented code accesses the instance through the global `$change`. */
export class Switch {
  /** The ID of the active mutation. 0 records coverage without a mutation, and -1 does neither. */
  #awake = -1;
  /** Whether the test was stopped for exceeding its step limit. */
  isOver = false;
  /**
   * The mutations that would have had an effect since `start`. The value is true for those that
   * negate a boolean.
   */
  readonly reached = new Map<number, boolean>();
  /** The number of loop iterations and mutation checks since `start`. */
  steps = 0;
  #limit = Infinity;
  #isReading = false;

  begin(awake: number, limit: number): void {
    this.#awake = awake;
    this.isOver = false;
    this.steps = 0;
    this.#limit = limit;
    this.reached.clear();
    this.visited.clear();
  }

  /** Deactivates the mutation, so that a test's cleanup runs on the unmodified code. */
  end(): void {
    this.#awake = -1;
    this.#limit = Infinity;
  }

  readonly isAwake = (id: number): boolean => {
    if (this.#isReading) return false;
    this.step();
    if (this.#awake === 0) this.reached.set(id, false);
    return this.#awake === id;
  };

  /** How often the test evaluated each value, regardless of its type. */
  readonly visited = new Map<number, number>();

  /**
   * Returns `value`, mutated if one of its mutations is active. `incrementId` and `decrementId`
   * change a number by 1, and `incrementId` also negates a boolean. The `siblingCount` IDs from
   * `firstSiblingId` on each replace the number with another property of the same object.
   */
  readonly value = (
    more: number,
    less: number,
    value: unknown,
    first = 0,
    count = 0,
    others: () => readonly unknown[] = () => [],
  ): unknown => {
    if (this.#isReading) return value;
    this.step();
    const awake = this.#awake;
    if (awake === 0) this.visited.set(more, (this.visited.get(more) ?? 0) + 1);
    const isTruth = typeof value === 'boolean';
    if (!isTruth && typeof value !== 'number' && typeof value !== 'bigint') return value;
    if (awake === 0) {
      this.reached.set(more, isTruth);
      if (!isTruth) this.reached.set(less, false);
      // The first few evaluations are enough to show which siblings differ. Checking all of them
      // would be slow.
      if (!isTruth && count > 0 && (this.visited.get(more) ?? 0) <= 20) {
        for (const [index, other] of this.#read(others).entries()) {
          if (typeof other === typeof value && other !== value) {
            this.reached.set(first + index, false);
          }
        }
      }
    }
    if (!isTruth && awake >= first && awake < first + count) {
      const all = this.#read(others);
      return all.length === 0 ? value : all[awake - first];
    }
    if (awake !== more && awake !== less) return value;
    if (isTruth) return awake === more ? !value : value;
    const one = awake === more ? 1 : -1;
    return typeof value === 'bigint' ? value + BigInt(one) : value + one;
  };

  /**
   * Reads the siblings with all mutations disabled, because getters among them have their own
   * mutations. Returns an empty list if they cannot all be read at this location.
   */
  #read(others: () => readonly unknown[]): readonly unknown[] {
    this.#isReading = true;
    try {
      return others();
    } catch {
      return [];
    } finally {
      this.#isReading = false;
    }
  }

  /** Counts one step. Throws if the test has exceeded its step limit. */
  step(): void {
    this.steps += 1;
    if (this.steps <= this.#limit) return;
    this.isOver = true;
    throw new EndOfTry('the test exceeded its step limit');
  }
}
