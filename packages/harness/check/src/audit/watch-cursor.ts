// The position of one watch, of either API, across its reconnections. It verifies that the watch's events are
// ordered, unique, complete and not split within a revision, and that the watch does not stall.
import { describeChange, describeEntry, findDifference } from './ledger.js';
import type { Change, Ledger } from './ledger.js';

type WatchScope = {
  /** A text such as "a v3 watch of /a without puts". */
  readonly name: string;
  readonly matches: (change: Change) => boolean;
  /** Whether `matches` accepts every change. Such a watch also extends the ledger. */
  readonly isComplete: boolean;
  /** Whether an event has the key's previous version. `optional` allows both. */
  readonly hasPrevious: (revision: number) => boolean | 'optional';
};

export class WatchCursor {
  readonly scope: WatchScope;
  /** The first revision that the watch has not passed. */
  next: number;
  readonly #ledger: Ledger;
  #stalledProbes = 0;

  constructor(ledger: Ledger, scope: WatchScope, next: number) {
    this.#ledger = ledger;
    this.scope = scope;
    this.next = next;
  }

  /** The first change that the ledger has, and that the watch has yet to deliver. */
  get overdueChange(): Change | undefined {
    return this.#ledger.listChanges(this.next).find(this.scope.matches);
  }

  /**
   * Takes the events with which the watch claims to be complete up to the revision `to`. Returns a violation that
   * shows without the ledger. The ledger reports the others.
   */
  receive(node: string, events: readonly Change[], to: number): string | undefined {
    const { name, matches, isComplete, hasPrevious } = this.scope;
    const from = this.next;
    const subject = `${name} via ${node}, which had reached revision ${from - 1},`;
    const oldEvent = events.find(({ revision }, i) => revision < (events[i - 1]?.revision ?? from));
    if (oldEvent !== undefined) return `${subject} went back to ${describeChange(oldEvent)}`;
    if (to < from - 1) return `${subject} reported its progress as revision ${to}`;
    if (to >= from) this.#stalledProbes = 0;
    this.next = to + 1;
    if (isComplete && from <= this.#ledger.revision + 1) this.#ledger.append(events, to);
    const describe = (change: Change, hasField: boolean): string =>
      `${describeChange(change)}${hasField && change.previous !== undefined ? ` after ${describeEntry(change.previous)}` : ''}`;
    const actual = events.map((event) => describe(event, true));
    const needsPrevious = events.map(({ revision, previous }) => {
      const rule = hasPrevious(revision);
      return rule === 'optional' ? previous !== undefined : rule;
    });
    this.#ledger.expect(from - 1, to, () => {
      const changes = this.#ledger.listChanges(from, to).filter(matches);
      const expected = changes.map((change, i) => describe(change, needsPrevious[i] === true));
      const difference = findDifference(actual, expected);
      return difference && `${subject} got ${difference}`;
    });
    return undefined;
  }

  /**
   * Counts a response in which the watch's member has reported `revision`. Returns a violation if the watch has
   * been behind the member for `probesMax` responses. It counts responses instead of time, so that a stalled
   * machine is not taken for a stalled watch.
   */
  countProbe(node: string, revision: number, probesMax: number): string | undefined {
    const change = this.overdueChange;
    if (change === undefined || change.revision > revision) return undefined;
    this.#stalledProbes += 1;
    if (this.#stalledProbes < probesMax) return undefined;
    return `${this.scope.name} via ${node} stalled: it did not get ${describeChange(change)}, although ${node} had that revision and responded to ${probesMax} reads`;
  }

  /** Call this when the watch reconnects, or while its client does not read. */
  resetProbes(): void {
    this.#stalledProbes = 0;
  }
}
