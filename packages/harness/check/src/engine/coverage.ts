// Compares the rounds that a plan expects with those that a run has injected, so that a PASS promises no more than
// was tested.
import type { FaultMiss } from '../faults.js';
import type { Gap } from '../report/facts.js';
import type { Layout } from './layout.js';
import { describeScheduledFault, describeSituation } from './schedule.js';
import type { Round, ScheduledKind } from './schedule.js';

/** Why a round did not have its intended effect. */
export type Miss = {
  readonly reason: string;
  /** A round that has already waited in vain is not worth repeating. */
  readonly isRepeatable: boolean;
  /** The kinds of the faults that never reached the target. Without any, only the target's reaction was not the intended one. */
  readonly kinds?: readonly ScheduledKind[];
};

export class Coverage {
  /** The situations that arose, and the steps that reached theirs. */
  readonly situations = new Set<string>();
  /** The names of the rounds that had their full effect, and the kinds of the faults that were injected. */
  readonly #covered = new Set<string>();
  /** The last miss of each round. */
  readonly #misses = new Map<string, Miss>();
  readonly #listExpected: () => readonly string[];

  /** `listExpected` returns names of rounds and kinds of faults. */
  constructor(listExpected: () => readonly string[]) {
    this.#listExpected = listExpected;
  }

  /** Call this for a round that has run to its end, and has had its effect. */
  addRound(round: Round): void {
    const situation = describeSituation(round);
    if (situation !== undefined) this.situations.add(situation);
    this.cover(nameRound(round));
  }

  cover(name: string): void {
    this.#covered.add(name);
  }

  addMiss(round: Round, miss: Miss): void {
    this.#misses.set(nameRound(round), miss);
  }

  /**
   * Whether the plan still lacks the round, or the kind of fault that it has missed. A random round may find nothing
   * to hit, for example after an overlapping fault, which matters only if no other round has injected that kind.
   */
  isNeeded(name: string): boolean {
    const open = this.#listOpen();
    return [name, ...(this.#misses.get(name)?.kinds ?? [])].some((other) => open.includes(other));
  }

  /** `ending` applies to what the run has not reached. */
  listGaps(ending: Omit<Gap, 'subject'>): readonly Gap[] {
    const misses = [...this.#misses].filter(([name]) => !this.#covered.has(name));
    const attempted = misses.flatMap(([name, { kinds = [] }]) => [name, ...kinds]);
    const unreached = this.#listOpen().filter((name) => !attempted.includes(name));
    return [
      ...misses.map(([subject, { reason, kinds }]): Gap => ({
        kind: kinds !== undefined && this.isNeeded(subject) ? 'missed' : 'limit',
        subject,
        reason,
      })),
      ...unreached.map((subject) => ({ ...ending, subject })),
    ];
  }

  #listOpen(): readonly string[] {
    return this.#listExpected().filter((name) => !this.#covered.has(name));
  }
}

/** Returns the name by which a plan expects the round: its situation, or else its faults, such as "pause db". */
export function nameRound(round: Round): string {
  // The peers of a cut change when a job completes, but it is still the same round.
  const faults = round.faults.map(({ peers: _peers, ...fault }) => describeScheduledFault(fault));
  return describeSituation(round) ?? faults.join(' + ');
}

/** Returns the gap for a part of the cluster that an injected fault has not reached. */
export function toReachGap(
  kind: ScheduledKind,
  { units, message, remedy }: FaultMiss,
  { nodesByUnit = {}, isCompose = false }: Layout,
): Gap {
  // Outside a Compose project, a container may belong to a unit that the check does not test, or that has no data.
  const isTarget = units.some(
    (name) => name in nodesByUnit || (isCompose && name.startsWith('container ')),
  );
  const subject = `part of a ${kind}`;
  return { kind: isTarget ? 'missed' : 'limit', subject, reason: message, remedy };
}
