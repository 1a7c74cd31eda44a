// The runtime that instrumented code calls to find out which mutation is active. It also records
// which mutations a test reaches, and stops a test that exceeds its step limit.

export class StepLimitError extends Error {}

/** Instrumented code reaches the instance through the global `$mutation`. */
export class MutationSwitch {
  /**
   * The ID of the active mutation. With 0, no mutation is active and coverage is recorded. With -1,
   * none is active and nothing is recorded.
   */
  #activeId = -1;
  hitStepLimit = false;
  /**
   * The IDs of the mutations that the test has reached since `start()`. A mutation of a value
   * counts only if it would have changed that value. An entry is true for a mutation that negates a
   * boolean.
   */
  readonly reached = new Map<number, boolean>();
  /** The number of loop iterations and mutation checks since `start`. */
  steps = 0;
  #stepLimit = Infinity;
  #isReadingSiblings = false;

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
    if (this.#isReadingSiblings) return false;
    this.step();
    if (this.#activeId === 0) this.reached.set(id, false);
    return this.#activeId === id;
  };

  /**
   * How often the test evaluated each instrumented value, whatever its type. Keyed by the value's
   * `incrementId`.
   */
  readonly visited = new Map<number, number>();

  /**
   * Returns `value`, mutated if one of its mutations is active:
   * - `incrementId` adds 1 to a number, or negates a boolean.
   * - `decrementId` subtracts 1 from a number.
   * - The `siblingCount` IDs that start at `firstSiblingId` each replace a number with a sibling,
   *   which is another property of the same object.
   */
  readonly value = (
    incrementId: number,
    decrementId: number,
    value: unknown,
    firstSiblingId = 0,
    siblingCount = 0,
    readSiblings: () => readonly unknown[] = () => [],
  ): unknown => {
    if (this.#isReadingSiblings) return value;
    this.step();
    const activeId = this.#activeId;
    if (activeId === 0) this.visited.set(incrementId, (this.visited.get(incrementId) ?? 0) + 1);
    const isBoolean = typeof value === 'boolean';
    if (!isBoolean && typeof value !== 'number' && typeof value !== 'bigint') return value;
    if (activeId === 0) {
      this.reached.set(incrementId, isBoolean);
      if (!isBoolean) this.reached.set(decrementId, false);
      // Find the sibling properties that have a different value, because only those mutations have
      // an effect. Checking on every evaluation would be slow, so stop after the first 20.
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
   * Reads the sibling properties of a value. Mutations are disabled meanwhile, because a sibling
   * may be a getter with mutations of its own. Returns an empty list if reading any of them throws.
   */
  #readUnmutated(readSiblings: () => readonly unknown[]): readonly unknown[] {
    this.#isReadingSiblings = true;
    try {
      return readSiblings();
    } catch {
      return [];
    } finally {
      this.#isReadingSiblings = false;
    }
  }

  /** Throws if the test has exceeded its step limit. */
  step(): void {
    this.steps += 1;
    if (this.steps <= this.#stepLimit) return;
    this.hitStepLimit = true;
    throw new StepLimitError('the test exceeded its step limit');
  }
}
