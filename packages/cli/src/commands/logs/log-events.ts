// Formats cluster events as lines that can be interleaved with log lines.
import { describeDamage } from '@corral/check/faults';
import type { Cluster, ClusterEvent, LogLine } from '@corral/cluster';
import {
  describeInjection,
  describeHealing,
  sortByTime,
  highestEventId,
  formatEventTitle,
} from '@corral/cluster/events';
import { hasErrorCode, systemClock } from '@corral/kit';

/**
 * A cluster event in the form of a log line. `node` is the marker `--` and `text` is JSON, as in
 * Corral's own logs. `displayText` replaces them on a terminal.
 */
export type EventLine = LogLine & { readonly displayText: string };

const eventMarker = '--';
const retryMs = 500;

export class LogEvents {
  readonly #cluster: Cluster;
  readonly #abortController = new AbortController();
  #pending: ClusterEvent[] = [];
  #lastId = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Returns the events that have happened so far. A stopped cluster has no events. Throws ClusterError. */
  async readPast(): Promise<readonly EventLine[]> {
    const { events } = await this.#cluster.events(this.#lastId);
    this.#lastId = highestEventId(events, this.#lastId);
    return toEventLines(events);
  }

  /** Starts collecting new events for `takePending`, even across a stop and restart of the cluster. */
  follow(): void {
    void this.#follow();
  }

  takePending(): readonly EventLine[] {
    const events = this.#pending;
    this.#pending = [];
    return toEventLines(events);
  }

  close(): void {
    this.#abortController.abort();
  }

  async #follow(): Promise<void> {
    const { signal } = this.#abortController;
    while (!signal.aborted) {
      try {
        for await (const update of this.#cluster.watch({ after: this.#lastId, signal })) {
          if (update.kind !== 'event') continue;
          this.#pending.push(update.event);
          this.#lastId = Math.max(this.#lastId, update.event.id);
        }
      } catch (error) {
        // Retry if the daemon is gone, because a new one may start.
        if (!hasErrorCode(error, 'E_KEEPER_GONE')) return;
      }
      await systemClock.sleep(retryMs, { signal }).catch(() => undefined);
    }
  }
}

function toEventLines(events: readonly ClusterEvent[]): readonly EventLine[] {
  return sortByTime(events).map(toEventLine);
}

function toEventLine(event: ClusterEvent): EventLine {
  const time = new Date(event.at).toISOString();
  const msg = describeEvent(event);
  const timeOfDay = time.replace(/^.*T|Z$/g, '');
  return {
    node: eventMarker,
    time,
    text: JSON.stringify({ time, level: 'info', msg, event }),
    displayText: `${eventMarker} ${timeOfDay}  ${msg} ${eventMarker}`,
  };
}

/** Describes an event in one line. The line for a fault includes its ID, which `corral fault heal` accepts. */
function describeEvent(event: ClusterEvent): string {
  if (event.kind === 'healed')
    return `fault #${event.fault} healed: ${describeHealing(event.spec)}`;
  if (event.kind === 'rollout') return `rolling out ${event.text}`;
  if (event.kind !== 'fault' || event.fault === null) return formatEventTitle(event);
  return [
    `fault #${event.fault}: ${describeInjection(event.spec)}`,
    ...(event.damage ?? []).map(describeDamage),
  ].join(' · ');
}
