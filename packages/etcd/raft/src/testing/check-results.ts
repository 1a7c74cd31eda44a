// Collects the results of invariant checks. Checks run inside a member, whose error handling would
// swallow an exception. So the first violation is recorded, and the simulation ends the run after
// the current event.

export class Violation extends Error {
  readonly invariant: string;

  constructor(invariant: string, message: string) {
    super(`${invariant}: ${message}`);
    this.name = 'Violation';
    this.invariant = invariant;
  }
}

export class CheckResults {
  first: Violation | undefined;
  /** Coverage counters: how often each event of interest, such as an election, has occurred in this run. */
  readonly counts = new Map<string, number>();

  /** Adds a line to the run's event log. */
  readonly tell: (text: string) => void;

  constructor(tell: (text: string) => void = () => undefined) {
    this.tell = tell;
  }

  expect(condition: boolean, invariant: string, message: () => string): void {
    if (!condition) this.first ??= new Violation(invariant, message());
  }

  count(event: string): void {
    this.counts.set(event, (this.counts.get(event) ?? 0) + 1);
  }
}
