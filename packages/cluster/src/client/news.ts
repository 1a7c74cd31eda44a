// The keeper's words about a cluster: its news for a program that takes them one by one, and all that has
// happened, on a timeline.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { describeFault } from '@corral/trials';
import type { Timeline, TimelineEvent } from '@corral/trials';
import type { KeeperLink } from './keeper-link.js';
import { doneAt, lastIdOf } from '../model/news/event-times.js';
import type { ClusterNews, ClusterEvent, Past } from '../model/news/news.js';

export type WatchOptions = {
  /** Begins behind the event of that number; 0 gives all that are kept. Default: from now on. */
  readonly after?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

/** Ends with the signal. Throws ClusterError E_KEEPER_GONE when the cluster stops. */
export async function* watchKeeper(
  keeper: KeeperLink,
  { after, signal }: WatchOptions,
): AsyncGenerator<ClusterNews, void, undefined> {
  const waiting: ClusterNews[] = [];
  const left = new AbortController();
  let wake: () => void = () => undefined;
  let end: { readonly error: unknown } | undefined;
  const onEvent = (news: ClusterNews): void => {
    // A reader that is behind needs the last status only.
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

  /** Nothing of a cluster that is stopped. */
  async read(after: number): Promise<Past> {
    const past = await this.#keeper.callIfHeld('events', { after, elections: true });
    return past ?? { events: [], isWhole: after === 0 };
  }

  /** All since this object is there, on the timeline; elections, too, where they are asked for. */
  async learn(elections: boolean): Promise<void> {
    // A keeper that an older version has started knows nothing of events.
    const words = { after: lastIdOf(this.#events), elections };
    const past = await this.#keeper.callIfHeld('events', words).catch(() => undefined);
    // Another call may have been quicker.
    const last = lastIdOf(this.#events);
    this.#events.push(...(past?.events ?? []).filter(({ id }) => id > last));
    const marks = marksOf(this.#events, systemClock);
    this.#timeline.learn(marks.filter(({ at, until = at }) => until >= this.#begun));
  }
}

/** The keeper's events as marks of a history, on the clock that its operations have. */
function marksOf(
  events: readonly ClusterEvent[],
  clock: Pick<Clock, 'now' | 'wallTime'>,
): readonly TimelineEvent[] {
  const ahead = clock.now() - clock.wallTime();
  /** By fault, from the last event to the first: a cluster that starts again counts its faults anew. */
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
