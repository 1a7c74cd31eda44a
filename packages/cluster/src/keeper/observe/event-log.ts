// The last events of a cluster, by which a watcher that was away catches up.
import { inOrderOfTime } from '../../model/news/event-times.js';
import type { ClusterEvent, ClusterNews, Happening, Past } from '../../model/news/news.js';

const keptMax = 10_000;

export class EventLog {
  readonly #max: number;
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  #kept: ClusterEvent[] = [];
  #nextId: number;

  /** `firstId` is above all that an earlier log of the same cluster gave: the time now, in milliseconds. */
  constructor(firstId: number, max = keptMax) {
    this.#nextId = firstId;
    this.#max = max;
  }

  get all(): readonly ClusterEvent[] {
    return this.#kept;
  }

  add(at: number, happening: Happening, tookMs?: number): ClusterEvent {
    const took = tookMs === undefined ? {} : { tookMs };
    const event = { ...happening, id: this.#nextId, at, ...took };
    this.#nextId += 1;
    this.#kept.push(event);
    // Rarely, since all that are kept are copied.
    if (this.#kept.length >= this.#max * 1.1) this.#kept = this.#kept.slice(-this.#max);
    for (const listener of this.#listeners) listener(event);
    return event;
  }

  /** Those that came later, and whether some of them are not kept any more; 0 stands for all there are. */
  after(id: number): Past {
    const first = this.#kept[0]?.id ?? this.#nextId;
    // An earlier log gave that number, and the clock was set back since.
    if (id >= this.#nextId) return { events: this.#kept, isWhole: false };
    return {
      events: this.#kept.filter((event) => event.id > id),
      isWhole: id === 0 || id >= first - 1,
    };
  }

  /** The number that the next event gets. */
  get nextId(): number {
    return this.#nextId;
  }

  /** Gives what ends it. */
  listen(listener: (event: ClusterEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

/** In the order of time, for a reader that may break off, and asks for what came after a number then. */
export function newsInOrder(events: readonly ClusterEvent[]): readonly ClusterNews[] {
  let behind = Infinity;
  const news = inOrderOfTime(events)
    .toReversed()
    .map((event): ClusterNews => {
      const resume = Math.min(event.id, behind - 1);
      behind = Math.min(event.id, behind);
      return { kind: 'event', event, ...(resume === event.id ? {} : { resume }) };
    });
  return news.reverse();
}
