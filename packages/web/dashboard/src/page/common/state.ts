// The web app's shared state, held in signals. Updates from the event stream write them, and
// components read them.
import type { ClusterEvent, ClusterUpdate, WriteRates } from '@corral/cluster';
import { sortByTime } from '@corral/cluster/events';
import { batch, signal } from '@preact/signals';
import type { StatusResponse } from '../../server/api-types.js';

/** Bounds the history of a tab that stays open for weeks. The daemon keeps fewer events. */
const eventsMax = 20_000;
/** About twenty minutes of samples, at one sample every two seconds. */
const ratesMax = 600;

/** Null until the first status update arrives. */
export const clusterState = signal<StatusResponse | null>(null);
/** Oldest first. */
export const events = signal<readonly ClusterEvent[]>([]);
/** The ID of the first event after each gap in the history. */
export const gaps = signal<readonly number[]>([]);
export const rates = signal<readonly WriteRates[]>([]);
/** The error that keeps updates from arriving, or null while connected. */
export const connectionError = signal<unknown>(null);

/**
 * Applies a batch of updates with a single render. Skips duplicate events, which can arrive after a
 * reconnection.
 */
export function applyUpdates(updates: readonly ClusterUpdate[]): void {
  const newEvents: ClusterEvent[] = [];
  const newRates: WriteRates[] = [];
  const knownIds = new Set(events.value.map(({ id }) => id));
  // A restarted cluster reads its old elections from the logs and gives them new IDs, so elections
  // are also deduplicated by term and leader.
  const elections = new Set(events.value.map(electionKey));
  batch(() => {
    for (const update of updates) {
      if (update.kind === 'status')
        clusterState.value = { status: update.status, faults: update.faults };
      else if (update.kind === 'rates') newRates.push(update.rates);
      else if (update.kind === 'missed') gaps.value = [...gaps.value, update.first];
      else if (!knownIds.has(update.event.id) && !elections.has(electionKey(update.event) ?? '')) {
        newEvents.push(update.event);
        knownIds.add(update.event.id);
      }
    }
    if (newEvents.length > 0) {
      events.value = sortByTime([...events.value, ...newEvents]).slice(-eventsMax);
    }
    if (newRates.length > 0) rates.value = [...rates.value, ...newRates].slice(-ratesMax);
  });
}

function electionKey(event: ClusterEvent): string | undefined {
  return event.kind === 'election' ? `${event.term} ${event.leader}` : undefined;
}

/**
 * The current Unix time in milliseconds, updated every second. The browser and the cluster share
 * the host's clock.
 */
export const now = signal(0);
