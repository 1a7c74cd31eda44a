// Reads a cluster's events from its daemon, either as a live stream of updates or as a history that
// fills a timeline.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { describeFault } from '@corral/check';
import type { Timeline, TimelineEvent } from '@corral/check';
import type { DaemonClient } from './daemon-client.js';
import { eventEndTime, highestEventId } from '../model/events/event-times.js';
import type { ClusterUpdate, ClusterEvent, EventHistory } from '../model/events/events.js';

export type WatchOptions = {
  /**
   * Starts after the event with this ID. 0 replays all retained events. By default, only new events
   * are delivered.
   */
  readonly after?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /**
   * Throws ClusterError E_TIMEOUT if the daemon does not respond for this long (at least 3 s). By
   * default, the stream waits until the daemon resumes.
   */
  readonly silenceMsMax?: number | undefined;
};

/** Streams updates until `signal` aborts. Throws ClusterError E_KEEPER_GONE when the cluster stops. */
export async function* watchDaemon(
  daemon: DaemonClient,
  { after, signal, silenceMsMax = Infinity }: WatchOptions,
): AsyncGenerator<ClusterUpdate, void, undefined> {
  const queue: ClusterUpdate[] = [];
  const watchAbort = new AbortController();
  let wake: () => void = () => undefined;
  let failure: { readonly error: unknown } | undefined;
  const onEvent = (update: ClusterUpdate): void => {
    // Replace a queued update of the same kind, because a slow reader needs only the latest. Events
    // are never dropped.
    const staleIndex =
      update.kind === 'event' ? -1 : queue.findIndex(({ kind }) => kind === update.kind);
    if (staleIndex >= 0) queue.splice(staleIndex, 1);
    queue.push(update);
    wake();
  };
  const stopWatching = (): void => watchAbort.abort();
  signal?.addEventListener('abort', stopWatching, { once: true });
  if (signal?.aborted === true) return;
  daemon
    .call('watch', { after }, { onEvent, signal: watchAbort.signal, wait: { silenceMsMax } })
    .catch((error: unknown) => {
      failure = { error };
      wake();
    });
  try {
    for (;;) {
      const update = queue.shift();
      if (update !== undefined) yield update;
      else if (watchAbort.signal.aborted) return;
      else if (failure !== undefined) throw failure.error;
      else await new Promise<void>((resolve) => (wake = resolve));
    }
  } finally {
    signal?.removeEventListener('abort', stopWatching);
    stopWatching();
  }
}

type DaemonCaller = Pick<DaemonClient, 'callIfRunning'>;

export class EventReader {
  readonly #daemon: DaemonCaller;
  readonly #timeline: Timeline;
  readonly #createdAt = systemClock.now();
  readonly #events: ClusterEvent[] = [];

  constructor(daemon: DaemonCaller, timeline: Timeline) {
    this.#daemon = daemon;
    this.#timeline = timeline;
  }

  /** Returns the events after the ID `after`. A stopped cluster has none. */
  async read(after: number): Promise<EventHistory> {
    const history = await this.#daemon.callIfRunning('events', { after, elections: true });
    return history ?? { events: [], isWhole: after === 0 };
  }

  /**
   * Adds the events since this object was created to the timeline. If `elections` is true, the
   * daemon first looks for elections that it has not recorded yet.
   */
  async syncTimeline(elections: boolean): Promise<void> {
    // Ignore errors, because the action that precedes this call has already taken effect.
    const params = { after: highestEventId(this.#events), elections };
    const history = await this.#daemon.callIfRunning('events', params).catch(() => undefined);
    // A concurrent call may already have added some of these events.
    const lastId = highestEventId(this.#events);
    this.#events.push(...(history?.events ?? []).filter(({ id }) => id > lastId));
    const timelineEvents = toTimelineEvents(this.#events, systemClock);
    this.#timeline.learn(timelineEvents.filter(({ at, until = at }) => until >= this.#createdAt));
  }
}

/** Converts timestamps from wall time to the monotonic clock, so that they line up with a workload's operations. */
function toTimelineEvents(
  events: readonly ClusterEvent[],
  clock: Pick<Clock, 'now' | 'wallTime'>,
): readonly TimelineEvent[] {
  const clockOffset = clock.now() - clock.wallTime();
  /**
   * When each fault was healed, by fault ID. The events are processed newest first, because a
   * restarted cluster reuses fault IDs.
   */
  const healTimes = new Map<number | null, number>();
  const timelineEvents = events.toReversed().flatMap((event): TimelineEvent[] => {
    const at = event.at + clockOffset;
    switch (event.kind) {
      case 'fault': {
        // A one-shot fault takes effect at some point during its injection.
        const until =
          event.fault === null ? eventEndTime(event) + clockOffset : healTimes.get(event.fault);
        healTimes.delete(event.fault);
        const untilField = until === undefined ? {} : { until };
        return [{ at, ...untilField, kind: 'fault', text: describeFault(event.spec) }];
      }
      case 'healed':
        if (event.isPartial !== true) healTimes.set(event.fault, at);
        return [];
      case 'order':
        return [{ at, kind: 'note', text: `${event.action} ${event.node}` }];
      case 'member': {
        const until = eventEndTime(event) + clockOffset;
        return [{ at, until, kind: 'membership', text: `${event.node} ${event.change}` }];
      }
      case 'node':
        return [{ at, kind: 'note', text: `${event.node} ${event.state}` }];
      case 'election':
        return [
          { at, kind: 'election', text: `${event.leader} became leader, term ${event.term}` },
        ];
      case 'rollout':
        return [{ at, kind: 'note', text: event.text }];
    }
  });
  return timelineEvents.reverse();
}
