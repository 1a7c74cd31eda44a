// Tests how the daemon's events are added to the timeline of a workload.
import { systemClock } from '@corral/kit';
import { Timeline } from '@corral/check';
import { expect, it } from 'vitest';
import type { ClusterEvent } from '../../src/model/events/events.js';
import { EventReader } from '../../src/client/event-reader.js';

const spec = { kind: 'kill', node: 'n1' } as const;

function createFakeDaemon(
  events: readonly ClusterEvent[],
): ConstructorParameters<typeof EventReader>[0] {
  const callIfRunning = (_call: string, { after = 0 }: { readonly after?: number }) =>
    Promise.resolve({ events: events.filter(({ id }) => id > after), isWhole: true });
  return { callIfRunning } as ConstructorParameters<typeof EventReader>[0];
}

it('adds each event once when two reads run concurrently', async () => {
  const timeline = new Timeline();
  const events: ClusterEvent[] = [];
  const reader = new EventReader(createFakeDaemon(events), timeline);
  const eventTime = systemClock.wallTime() + 1_000;
  events.push({ kind: 'fault', fault: 1, spec, id: 1, at: eventTime });

  await Promise.all([reader.syncTimeline(false), reader.syncTimeline(false)]);

  expect(timeline.marks.map(({ text }) => text)).toEqual(['kill n1']);
});

it('matches each `healed` event to its fault when fault IDs repeat after a restart', async () => {
  const timeline = new Timeline();
  const startTime = systemClock.wallTime() + 1_000;
  const healed = { kind: 'healed', fault: 1, spec } as const;
  const fault = { kind: 'fault', fault: 1, spec } as const;
  const events = [fault, healed, fault, fault, healed].map((event, i) => ({
    ...event,
    id: i + 1,
    at: startTime + i * 1_000,
  }));

  await new EventReader(createFakeDaemon(events), timeline).syncTimeline(false);

  const durationsMs = timeline.marks.map(({ at, until }) => until && Math.round(until - at));
  expect(durationsMs).toEqual([1_000, undefined, 1_000]);
});

// The timeline mark must span the whole change, or the checkers would treat part of it as a
// fault-free period.
it('records the full duration of a membership change on the timeline', async () => {
  const timeline = new Timeline();
  const added = { kind: 'member', node: 'n2', role: 'central', change: 'added' } as const;
  const events = [{ ...added, id: 1, at: systemClock.wallTime() + 1_000, tookMs: 13_000 }];

  await new EventReader(createFakeDaemon(events), timeline).syncTimeline(false);

  expect(timeline.marks.map(({ at, until = at }) => Math.round(until - at))).toEqual([13_000]);
});

it('marks a one-shot fault for as long as its injection took', async () => {
  const timeline = new Timeline();
  const at = systemClock.wallTime() + 1_000;
  const event = { kind: 'fault', fault: null, spec, id: 1, at, tookMs: 400 } as const;

  await new EventReader(createFakeDaemon([event]), timeline).syncTimeline(false);

  const durations = timeline.marks.map((mark) => Math.round((mark.until ?? NaN) - mark.at));
  expect(durations).toEqual([400]);
});
