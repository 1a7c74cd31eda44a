// All that the page knows, as signals: the stream of news writes them, and whatever is drawn reads them.
import type { ClusterEvent, ClusterNews, Rates } from '@corral/cluster';
import { inOrderOfTime } from '@corral/cluster/words';
import { batch, signal } from '@preact/signals';
import type { Standing } from '../../server/wire.js';

/** More than a keeper holds; a page that is open for weeks forgets the oldest. */
const eventsMax = 20_000;
/** Figures come about once a second. */
const ratesMax = 600;

/** Null until the first news. */
export const standing = signal<Standing | null>(null);
/** In the order of time. */
export const events = signal<readonly ClusterEvent[]>([]);
/** Numbers from which on events are kept: some that came before are not. */
export const gaps = signal<readonly number[]>([]);
export const rates = signal<readonly Rates[]>([]);
/** Why no news come; null while they do. */
export const lost = signal<unknown>(null);

/** Many news at once cost one drawing. Events that are known already, as after a new connection, are left out. */
export function takeNews(news: readonly ClusterNews[]): void {
  const newEvents: ClusterEvent[] = [];
  const newRates: Rates[] = [];
  const known = new Set(events.value.map(({ id }) => id));
  // A cluster that starts again reads its old elections from the logs, and gives them new numbers.
  const elections = new Set(events.value.map(electionOf));
  batch(() => {
    for (const one of news) {
      if (one.kind === 'status') standing.value = { status: one.status, faults: one.faults };
      else if (one.kind === 'rates') newRates.push(one.rates);
      else if (one.kind === 'missed') gaps.value = [...gaps.value, one.first];
      else if (!known.has(one.event.id) && !elections.has(electionOf(one.event) ?? '')) {
        newEvents.push(one.event);
        known.add(one.event.id);
      }
    }
    if (newEvents.length > 0) {
      events.value = inOrderOfTime([...events.value, ...newEvents]).slice(-eventsMax);
    }
    if (newRates.length > 0) rates.value = [...rates.value, ...newRates].slice(-ratesMax);
  });
}

function electionOf(event: ClusterEvent): string | undefined {
  return event.kind === 'election' ? `${event.term} ${event.leader}` : undefined;
}

/** The time of this machine, which is the cluster's, too: milliseconds since 1970, a new one each second. */
export const now = signal(0);
