// The past of a cluster: faults, their ends, elections. It is what pictures of a history show behind the
// clients, and what tells after which fault they had to wait.
import type { TimelineEvent } from '@corral/checker';
import { sidesOf, wholeFaultOf } from './faults.js';
import type { Fault } from './faults.js';

export class Timeline {
  readonly #notes: TimelineEvent[] = [];
  #learned: readonly TimelineEvent[] = [];

  /** By their beginning, in the milliseconds of the system clock's `now`. */
  get marks(): readonly TimelineEvent[] {
    return [...this.#learned, ...this.#notes].sort((a, b) => a.at - b.at);
  }

  /** Something that the cluster's keeper does not know of, and that is over at once. */
  note(at: number, text: string, kind: TimelineEvent['kind'] = 'note'): void {
    this.#notes.push({ at, kind, text });
  }

  /** All that the keeper knows by now, in place of what it knew before. */
  learn(marks: readonly TimelineEvent[]): void {
    this.#learned = marks;
  }
}

/** "kill n1", "cut n1 -x- n2 n3". */
export function describeFault(spec: Fault): string {
  if ('node' in spec) return `${spec.kind} ${spec.node}`;
  if (!('links' in spec)) return wholeFaultOf(spec.kind).mark;
  const { left, right, isMutual } = sidesOf(spec.links);
  return `${spec.kind} ${left.join(' ')} ${isMutual ? '-x-' : '-x>'} ${right.join(' ')}`;
}
