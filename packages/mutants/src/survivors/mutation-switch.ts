// The runtime that instrumented code calls to find out which mutation is active. It also records
// which mutations a test reaches, and stops a test that exceeds its step limit.

/** Thrown from instrumented code when a test exceeds its step limit. */
export class StepLimitError extends Error {}

/** Instrumented code accesses the instance through the global `$mutation`. */
export class MutationSwitch {
  /** The ID of the active mutation. 0 records coverage without a mutation, and -1 does neither. */
  #activeId = -1;
  /** Whether the test was stopped for exceeding its step limit. */
  hitStepLimit = false;
  /**
   * The mutations that would have had an effect since `start`. The value is true for those that
   * negate a boolean.
   */
  readonly reached = new Map<number, boolean>();
  /** The number of loop iterations and mutation checks since `start`. */
  steps = 0;
  #stepLimit = Infinity;
  #isReading = false;

  start(activeId: number, stepLimit: number): void {
    this.#activeId = activeId;
    this.hitStepLimit = false;
    this.steps = 0;
    this.#stepLimit = stepLimit;
    this.reached.clear();
    this.visited.clear();
  }

  /** Deactivates the mutation, so that a test's cleanup runs on the unmodified code. */
  stop(): void {
    this.#activeId = -1;
    this.#stepLimit = Infinity;
  }

  readonly isActive = (id: number): boolean => {
    if (this.#isReading) return false;
    this.step();
    if (this.#activeId === 0) this.reached.set(id, false);
    return this.#activeId === id;
  };

  /** How often the test evaluated each value, regardless of its type. */
  readonly visited = new Map<number, number>();

  /**
   * Returns `value`, mutated if one of its mutations is active. `incrementId` and `decrementId`
   * change a number by 1, and `incrementId` also negates a boolean. The `siblingCount` IDs from
   * `firstSiblingId` on each replace the number with another property of the same object.
   */
  readonly value = (
    incrementId: number,
    decrementId: number,
    value: unknown,
    firstSiblingId = 0,
    siblingCount = 0,
    readSiblings: () => readonly unknown[] = () => [],
  ): unknown => {
    if (this.#isReading) return value;
    this.step();
    const activeId = this.#activeId;
    if (activeId === 0) this.visited.set(incrementId, (this.visited.get(incrementId) ?? 0) + 1);
    const isBoolean = typeof value === 'boolean';
    if (!isBoolean && typeof value !== 'number' && typeof value !== 'bigint') return value;
    if (activeId === 0) {
      this.reached.set(incrementId, isBoolean);
      if (!isBoolean) this.reached.set(decrementId, false);
      // The first few evaluations are enough to show which siblings differ. Checking all of them
      // would be slow.
      if (!isBoolean && siblingCount > 0 && (this.visited.get(incrementId) ?? 0) <= 20) {
        for (const [index, sibling] of this.#readUnmutated(readSiblings).entries()) {
          if (typeof sibling === typeof value && sibling !== value) {
            this.reached.set(firstSiblingId + index, false);
          }
        }
      }
    }
    if (!isBoolean && activeId >= firstSiblingId && activeId < firstSiblingId + siblingCount) {
      const siblings = this.#readUnmutated(readSiblings);
      return siblings.length === 0 ? value : siblings[activeId - firstSiblingId];
    }
    if (activeId !== incrementId && activeId !== decrementId) return value;
    if (isBoolean) return activeId === incrementId ? !value : value;
    const delta = activeId === incrementId ? 1 : -1;
    return typeof value === 'bigint' ? value + BigInt(delta) : value + delta;
  };

  /**
   * Reads the siblings with all mutations disabled, because getters among them have their own
   * mutations. Returns an empty list if they cannot all be read at this location.
   */
  #readUnmutated(readSiblings: () => readonly unknown[]): readonly unknown[] {
    this.#isReading = true;
    try {
      return readSiblings();
    } catch {
      return [];
    } finally {
      this.#isReading = false;
    }
  }

  /** Counts one step. Throws if the test has exceeded its step limit. */
  step(): void {
    this.steps += 1;
    if (this.steps <= this.#stepLimit) return;
    this.hitStepLimit = true;
    throw new StepLimitError('the test exceeded its step limit');
  }
}
