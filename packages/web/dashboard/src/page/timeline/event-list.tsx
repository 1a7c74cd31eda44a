// Lists the events in the timeline's visible range as text, newest first. Each failover comes with
// an explanation.
import type { ClusterEvent } from '@corral/cluster';
import { formatEventTitle } from '@corral/cluster/events';
import { computed, signal } from '@preact/signals';
import { Button, EmptyState } from '../common/components.js';
import { events, gaps, now } from '../common/state.js';
import { findCause, describeElection } from '../format/election.js';
import type { Election } from '../format/election.js';
import { formatTimestamp } from '../format/time.js';
import { selectedEventId, showRange, visibleRange } from './view-state.js';

const pageSize = 8;
const listLimit = signal(pageSize);

const eventsInRange = computed(() => {
  const { from, to } = visibleRange.value;
  return events.value.filter(({ at: time }) => time >= from && time <= to);
});

const idsAfterGaps = computed(() =>
  gaps.value.map((firstId) => events.value.find(({ id }) => id >= firstId)?.id),
);

export function EventList() {
  const rangeEvents = eventsInRange.value;
  const listed = rangeEvents.slice(-listLimit.value).reverse();
  // Always list the event that was clicked in the chart, even if it is beyond the list's limit.
  const selected = rangeEvents.find(({ id }) => id === selectedEventId.value);
  if (rangeEvents.length === 0) return <EmptyState>No events in this time range.</EmptyState>;
  return (
    <>
      <ol class="events">
        {selected !== undefined && !listed.includes(selected) && <EventItem event={selected} />}
        {listed.map((event) => (
          <EventItem key={event.id} event={event} />
        ))}
      </ol>
      {rangeEvents.length > listed.length && (
        <Button variant="quiet" onPress={() => (listLimit.value += pageSize)}>
          Show more ({rangeEvents.length} in total)
        </Button>
      )}
    </>
  );
}

function EventItem({ event }: { readonly event: ClusterEvent }) {
  const isSelected = selectedEventId.value === event.id;
  return (
    <li class={`event ${event.kind} ${isSelected ? 'chosen' : ''}`}>
      <time>{formatTimestamp(event.at, now.peek())}</time>
      <div>
        <p>{formatEventTitle(event)}</p>
        {event.kind === 'election' && <FailoverSummary election={event} />}
        {idsAfterGaps.value.includes(event.id) && (
          <p class="aside">Some events before this one are no longer retained.</p>
        )}
      </div>
    </li>
  );
}

function FailoverSummary({ election }: { readonly election: Election }) {
  const zoomToFailover = (): void => {
    const start = findCause(election, events.value)?.at ?? election.steps[0]?.at ?? election.at;
    const length = Math.max(20, election.at - start);
    selectedEventId.value = election.id;
    showRange({ from: start - length / 2, to: election.at + length / 2 });
  };
  return (
    <p class="story">
      {describeElection(election, events.value)}{' '}
      {election.before !== null && (
        <Button variant="quiet" onPress={zoomToFailover}>
          Zoom to failover
        </Button>
      )}
    </p>
  );
}
