// Collects the results of invariant checks. Checks run inside a member, whose error handling would
// swallow an exception. So the first violation is recorded, and the simulation ends the run after
// the current event.

export class Violation extends Error {
  readonly invariant: string;
  readonly detail: string;
  /** The index of the log entry that the violation is about, if there is one. */
  readonly index: number | undefined;

  constructor(invariant: string, detail: string, index?: number) {
    super(`${invariant}: ${detail}`);
    this.name = 'Violation';
    this.invariant = invariant;
    this.detail = detail;
    this.index = index;
  }
}

export class CheckResults {
  first: Violation | undefined;
  /** The first broken rule of the protocol that has not broken a guarantee yet. The run continues to see if it does. */
  warning: Violation | undefined;
  /** Coverage counters: how often each event of interest, such as an election, has occurred in this run. */
  readonly counts = new Map<string, number>();

  /** Adds a remark to the run's trace. */
  readonly tell: (text: string) => void;

  constructor(tell: (text: string) => void = () => undefined) {
    this.tell = tell;
  }

  expect(condition: boolean, invariant: string, message: () => string, index?: number): void {
    if (!condition) this.first ??= new Violation(invariant, message(), index);
  }

  warn(invariant: string, detail: string, index?: number): void {
    this.warning ??= new Violation(invariant, detail, index);
  }

  count(event: string): void {
    this.counts.set(event, (this.counts.get(event) ?? 0) + 1);
  }
}
