// Lists the events in the timeline's visible range as text, newest first. Each failover comes with
// an explanation.
import type { ClusterEvent } from '@corral/cluster';
import { titleOf } from '@corral/cluster/words';
import { computed, signal } from '@preact/signals';
import { Button, Empty } from '../common/pieces.js';
import { events, gaps, now } from '../common/state.js';
import { causeOf, storyOf } from '../words/story.js';
import type { Election } from '../words/story.js';
import { momentText } from '../words/time.js';
import { chosenEvent, show, shown } from './shown.js';

const page = 8;
const listedMax = signal(page);

const inStretch = computed(() => {
  const { from, to } = shown.value;
  return events.value.filter(({ at }) => at >= from && at <= to);
});

const firstKept = computed(() =>
  gaps.value.map((first) => events.value.find(({ id }) => id >= first)?.id),
);

export function EventList() {
  const all = inStretch.value;
  const listed = all.slice(-listedMax.value).reverse();
  // An event that was clicked in the chart is always listed, even if it is older than the listed ones.
  const chosen = all.find(({ id }) => id === chosenEvent.value);
  if (all.length === 0) return <Empty>No events in this time range.</Empty>;
  return (
    <>
      <ol class="events">
        {chosen !== undefined && !listed.includes(chosen) && <Entry event={chosen} />}
        {listed.map((event) => (
          <Entry key={event.id} event={event} />
        ))}
      </ol>
      {all.length > listed.length && (
        <Button look="quiet" onPress={() => (listedMax.value += page)}>
          Show more ({all.length} in total)
        </Button>
      )}
    </>
  );
}

function Entry({ event }: { readonly event: ClusterEvent }) {
  const isChosen = chosenEvent.value === event.id;
  return (
    <li class={`event ${event.kind} ${isChosen ? 'chosen' : ''}`}>
      <time>{momentText(event.at, now.peek())}</time>
      <div>
        <p>{titleOf(event)}</p>
        {event.kind === 'election' && <Story election={event} />}
        {firstKept.value.includes(event.id) && (
          <p class="aside">Some events before this one are no longer retained.</p>
        )}
      </div>
    </li>
  );
}

function Story({ election }: { readonly election: Election }) {
  const look = (): void => {
    const begin = causeOf(election, events.value)?.at ?? election.steps[0]?.at ?? election.at;
    const length = Math.max(20, election.at - begin);
    chosenEvent.value = election.id;
    show({ from: begin - length / 2, to: election.at + length / 2 });
  };
  return (
    <p class="story">
      {storyOf(election, events.value)}{' '}
      {election.before !== null && (
        <Button look="quiet" onPress={look}>
          Zoom to failover
        </Button>
      )}
    </p>
  );
}
