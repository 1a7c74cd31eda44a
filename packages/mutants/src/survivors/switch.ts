// The changed sources ask this while they run: which change is awake. It also sees which ones a test comes to,
// and ends a test that goes on and on.

/** Thrown through the sources when a test has taken too many steps. */
export class EndOfTry extends Error {}

/** The sources know it as `$change`, which is global. */
export class Switch {
  /** The number of the change that is awake; 0 while none is, and the reached ones are counted. */
  #awake = -1;
  /** The test was stopped: it had taken too many steps. */
  isOver = false;
  /** Changes that would have made a difference since `start`; `true` for those that negate. */
  readonly reached = new Map<number, boolean>();
  /** Loops and questions since `start`. */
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

  /** The steps behind a test, such as its cleaning up, runs on the unchanged sources. */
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

  /** How often the test came to a value, whatever it was. */
  readonly visited = new Map<number, number>();

  /**
   * `incrementId` and `decrementId` are two changes of a number; of truth, `incrementId` is its opposite. From the number `firstSiblingId` on, each of
   * the `siblingCount` others is a change: another number, which stands in the place of `value`.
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
      // Some visits show which of the others differ, and more would take long.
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

  /** Getters among them have changes of their own, which sleep meanwhile. Not all can be read at each place. */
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

  /** Throws when a test goes on and on. */
  step(): void {
    this.steps += 1;
    if (this.steps <= this.#limit) return;
    this.isOver = true;
    throw new EndOfTry('the test exceeded its step limit');
  }
}
