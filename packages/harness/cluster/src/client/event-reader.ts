// Reads a cluster's events from its daemon, either as a live stream of updates or as a history that
// fills a timeline.
import { systemClock } from '@corral/kit';
import type { Timeline } from '@corral/check';
import type { DaemonClient } from './daemon-client.js';
import { toTimelineEvents } from './timeline-events.js';
import { highestEventId } from '../model/events/event-times.js';
import type { NodeHealing } from '../model/events/event-times.js';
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
  /** The start and end times of each healing of a node, keyed by the node's name and the start time. */
  readonly #healings = new Map<string, NodeHealing>();
  #centralNodes: readonly string[] = [];

  constructor(daemon: DaemonCaller, timeline: Timeline) {
    this.#daemon = daemon;
    this.#timeline = timeline;
  }

  /** Returns the events after the ID `after`. A stopped cluster has none. */
  async read(after: number): Promise<EventHistory> {
    const history = await this.#daemon.callIfRunning('events', { after, elections: true });
    return { events: history?.events ?? [], isWhole: history?.isWhole ?? after === 0 };
  }

  /**
   * Adds the events since this object was created to the timeline. If `elections` is true, the
   * daemon first looks for elections that it has not recorded yet.
   */
  async syncTimeline(elections: boolean): Promise<void> {
    // Ignore errors, because the action that precedes this call has already taken effect.
    const params = { after: highestEventId(this.#events), elections };
    const history = await this.#daemon.callIfRunning('events', params).catch(() => undefined);
    // Skip the events that a concurrent call has added in the meantime.
    const lastId = highestEventId(this.#events);
    this.#events.push(...(history?.events ?? []).filter(({ id }) => id > lastId));
    for (const healing of history?.healings ?? []) {
      const key = `${healing.node} ${healing.at}`;
      this.#healings.set(key, { ...this.#healings.get(key), ...healing });
    }
    this.#centralNodes = history?.centralNodes ?? this.#centralNodes;
    // Convert the events from wall time to monotonic time, which the operations of a workload use.
    const offset = systemClock.now() - systemClock.wallTime();
    const timelineEvents = toTimelineEvents(
      this.#events,
      [...this.#healings.values()],
      this.#centralNodes,
    ).map((event) => ({
      ...event,
      at: event.at + offset,
      ...(event.until === undefined ? {} : { until: event.until + offset }),
    }));
    this.#timeline.learn(timelineEvents.filter(({ at, until = at }) => until >= this.#createdAt));
  }
}
