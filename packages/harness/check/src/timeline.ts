// Records a cluster's faults, recoveries and elections. Reports draw them behind the client
// operations, and use them to show which fault caused a stall.
import type { TimelineEvent } from '@corral/history-checker';
import {
  formatNodeTarget,
  getPartitionSides,
  getClusterFaultTexts,
  listAmounts,
} from './faults.js';
import type { Fault } from './faults.js';

export class Timeline {
  readonly #localEvents: TimelineEvent[] = [];
  #daemonEvents: readonly TimelineEvent[] = [];

  /** All events, sorted by start time. Times are in milliseconds, from `systemClock.now()`. */
  get marks(): readonly TimelineEvent[] {
    return [...this.#daemonEvents, ...this.#localEvents].sort((a, b) => a.at - b.at);
  }

  /**
   * Adds an instantaneous event that the cluster's daemon does not know about. A note with `nodes`
   * records that the service's unit runs again on those nodes.
   */
  note(
    timestamp: number,
    text: string,
    kind: TimelineEvent['kind'] = 'note',
    nodes?: readonly string[],
  ): void {
    this.#localEvents.push({
      at: timestamp,
      kind,
      text,
      ...(nodes === undefined ? {} : { nodes }),
    });
  }

  /** Replaces the events from the daemon with its current list. */
  learn(events: readonly TimelineEvent[]): void {
    this.#daemonEvents = events;
  }
}

/** Returns a short description, such as "kill n1" or "cut n1 -x- n2 n3". */
export function describeFault(spec: Fault): string {
  if ('node' in spec)
    return [`${spec.kind} ${formatNodeTarget(spec, spec.node)}`, ...listAmounts(spec)].join(', ');
  if (!('links' in spec)) return getClusterFaultTexts(spec.kind).mark;
  const { left, right, isMutual } = getPartitionSides(spec.links);
  return `${spec.kind} ${left.join(' ')} ${isMutual ? '-x-' : '-x>'} ${right.join(' ')}`;
}
