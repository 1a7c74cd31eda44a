// Tests how the daemon's events are added to the timeline of a workload.
import { systemClock } from '@corral/kit';
import { Timeline, linksAmong, linksBetween } from '@corral/check';
import { expect, it } from 'vitest';
import type { NodeHealing } from '../../src/model/events/event-times.js';
import type { ClusterEvent, ClusterEventData } from '../../src/model/events/events.js';
import { EventReader } from '../../src/client/event-reader.js';

const spec = { kind: 'kill', node: 'n1' } as const;

function createFakeDaemon(
  events: readonly ClusterEvent[],
  healings?: readonly NodeHealing[],
): ConstructorParameters<typeof EventReader>[0] {
  const callIfRunning = (_call: string, { after = 0 }: { readonly after?: number }) =>
    Promise.resolve({
      events: events.filter(({ id }) => id > after),
      isWhole: true,
      healings,
      centralNodes: ['n1', 'n2', 'n3'],
    });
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

const kill = (node: string, fault = 1) =>
  ({ kind: 'fault', fault, spec: { ...spec, node } }) as const;
const heal = (node: string, fault = 1) => ({ ...kill(node, fault), kind: 'healed' }) as const;

// The events are 10 ms apart. Each expected mark has its nodes and its duration.
it.each<[string, readonly ClusterEventData[], readonly NodeHealing[], string]>([
  [
    'when all its nodes have started',
    [kill('w1,w2'), heal('w1,w2')],
    [
      { node: 'w1', at: 10, until: 90 },
      { node: 'w2', at: 11, until: 50 },
    ],
    'w1,w2 90',
  ],
  [
    'not before its node has started',
    [kill('w1'), heal('w1')],
    [{ node: 'w1', at: 10 }],
    'w1 Infinity',
  ],
  [
    'when another fault replaces it',
    [kill('w1'), heal('w1'), kill('w1', 2), heal('w1', 2)],
    [{ node: 'w1', at: 30, until: 90 }],
    'w1 10; w1 70',
  ],
  [
    'only on the healed nodes',
    [kill('w1,w2'), { ...heal('w1'), isPartial: true }],
    [{ node: 'w1', at: 10, until: 15 }],
    'w1 15; w2 Infinity',
  ],
  [
    'when a failed healing records it again',
    [kill('w1,w2'), { ...heal('w1'), isPartial: true }, kill('w2,w1'), heal('w2,w1')],
    [{ node: 'w1', at: 10, until: 20 }],
    'w1 20; w2 20; w2,w1 10',
  ],
])('ends a fault %s', async (_name, data, relativeHealings, expected) => {
  const timeline = new Timeline();
  const startTime = systemClock.wallTime() + 60_000;
  const events = data.map((event, i) => ({ ...event, id: i + 1, at: startTime + i * 10 }));
  const healings = relativeHealings.map(({ node, at, until }) => ({
    node,
    at: startTime + at,
    ...(until === undefined ? {} : { until: startTime + until }),
  }));

  await new EventReader(createFakeDaemon(events, healings), timeline).syncTimeline(false);

  const texts = timeline.marks.map(
    ({ nodes = [], at, until = Infinity }) => `${nodes.join(',')} ${Math.round(until - at)}`,
  );
  expect(texts.join('; ')).toBe(expected);
});

it.each([
  ['an isolated node', linksBetween(['n1'], ['w1', 'w2']), ['n1']],
  ['the first of two equal sides', linksBetween(['n2'], ['n1']), ['n2']],
  ['the smaller side', linksBetween(['w1', 'w2'], ['w3'], { oneWay: true }), ['w3']],
  ['workers that lose the central nodes', linksBetween(['w1', 'w2'], ['n1']), ['w1', 'w2']],
  ['nodes that lose the client', linksBetween(['client'], ['n1', 'n2']), ['n1', 'n2']],
  ['nodes that all lose each other', linksAmong(['n1', 'n2', 'n3']), ['n1', 'n2', 'n3']],
])('attributes a cut to %s', async (_name, links, nodes) => {
  const timeline = new Timeline();
  const at = systemClock.wallTime() + 60_000;
  const event = { kind: 'fault', fault: 1, spec: { kind: 'cut', links }, id: 1, at } as const;

  await new EventReader(createFakeDaemon([event]), timeline).syncTimeline(false);

  expect(timeline.marks).toMatchObject([{ nodes }]);
});
