// Reads a cluster's events from its daemon, either as a live stream of updates or as a history that
// fills a timeline.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { describeFault } from '@corral/trials';
import type { Timeline, TimelineEvent } from '@corral/trials';
import type { KeeperLink } from './keeper-link.js';
import { doneAt, lastIdOf } from '../model/news/event-times.js';
import type { ClusterNews, ClusterEvent, Past } from '../model/news/news.js';

export type WatchOptions = {
  /**
   * Starts after the event with this ID. 0 replays all retained events. By default, only new events
   * are delivered.
   */
  readonly after?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

/** Streams updates until `signal` aborts. Throws ClusterError E_KEEPER_GONE when the cluster stops. */
export async function* watchKeeper(
  keeper: KeeperLink,
  { after, signal }: WatchOptions,
): AsyncGenerator<ClusterNews, void, undefined> {
  const waiting: ClusterNews[] = [];
  const left = new AbortController();
  let wake: () => void = () => undefined;
  let end: { readonly error: unknown } | undefined;
  const onEvent = (news: ClusterNews): void => {
    // A slow reader needs only the latest update of each kind. Events are never dropped.
    const old = news.kind === 'event' ? -1 : waiting.findIndex(({ kind }) => kind === news.kind);
    if (old >= 0) waiting.splice(old, 1);
    waiting.push(news);
    wake();
  };
  const leave = (): void => left.abort();
  signal?.addEventListener('abort', leave, { once: true });
  if (signal?.aborted === true) return;
  keeper.call('watch', { after }, { onEvent, signal: left.signal }).catch((error: unknown) => {
    end = { error };
    wake();
  });
  try {
    for (;;) {
      const news = waiting.shift();
      if (news !== undefined) yield news;
      else if (left.signal.aborted) return;
      else if (end !== undefined) throw end.error;
      else await new Promise<void>((resolve) => (wake = resolve));
    }
  } finally {
    signal?.removeEventListener('abort', leave);
    leave();
  }
}

type Asked = Pick<KeeperLink, 'callIfHeld'>;

export class PastReader {
  readonly #keeper: Asked;
  readonly #timeline: Timeline;
  readonly #begun = systemClock.now();
  readonly #events: ClusterEvent[] = [];

  constructor(keeper: Asked, timeline: Timeline) {
    this.#keeper = keeper;
    this.#timeline = timeline;
  }

  /** Returns the events after the ID `after`. A stopped cluster has none. */
  async read(after: number): Promise<Past> {
    const past = await this.#keeper.callIfHeld('events', { after, elections: true });
    return past ?? { events: [], isWhole: after === 0 };
  }

  /**
   * Adds all events since this object was created to the timeline. With `elections`, the daemon
   * first looks for elections that it has not recorded yet.
   */
  async learn(elections: boolean): Promise<void> {
    // A daemon that an older version started does not support the `events` call.
    const words = { after: lastIdOf(this.#events), elections };
    const past = await this.#keeper.callIfHeld('events', words).catch(() => undefined);
    // A concurrent call may already have added some of these events.
    const last = lastIdOf(this.#events);
    this.#events.push(...(past?.events ?? []).filter(({ id }) => id > last));
    const marks = marksOf(this.#events, systemClock);
    this.#timeline.learn(marks.filter(({ at, until = at }) => until >= this.#begun));
  }
}

/**
 * Converts the daemon's events to timeline events. Their wall times are converted to the monotonic
 * clock that a history's operations use.
 */
function marksOf(
  events: readonly ClusterEvent[],
  clock: Pick<Clock, 'now' | 'wallTime'>,
): readonly TimelineEvent[] {
  const ahead = clock.now() - clock.wallTime();
  /**
   * When each fault was healed, by fault ID. The events are processed newest first, because a
   * restarted cluster reuses fault IDs.
   */
  const ends = new Map<number | null, number>();
  const marks = events.toReversed().flatMap((event): TimelineEvent[] => {
    const at = event.at + ahead;
    switch (event.kind) {
      case 'fault': {
        const until = ends.get(event.fault);
        ends.delete(event.fault);
        const end = until === undefined ? {} : { until };
        return [{ at, ...end, kind: 'fault', text: describeFault(event.spec) }];
      }
      case 'healed':
        ends.set(event.fault, at);
        return [];
      case 'order':
        return [{ at, kind: 'note', text: `${event.action} ${event.node}` }];
      case 'member': {
        const until = doneAt(event) + ahead;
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
  return marks.reverse();
}
