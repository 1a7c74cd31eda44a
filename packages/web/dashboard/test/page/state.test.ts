// Tests how updates change the dashboard's state, and how samples become chart data.
import type { ClusterEvent, ClusterUpdate } from '@corral/cluster';
import { beforeEach, expect, it } from 'vitest';
import { toSeries, computeTimeRange } from '../../src/page/metrics/series.js';
import { events, rates, applyUpdates } from '../../src/page/common/state.js';

beforeEach(() => {
  events.value = [];
  rates.value = [];
});

const eventUpdate = (id: number): ClusterUpdate => {
  const clusterEvent: ClusterEvent = { id, at: id, kind: 'order', node: 'n1', action: 'start' };
  return { kind: 'event', event: clusterEvent };
};

it('ignores events that are resent after a reconnection', () => {
  applyUpdates([eventUpdate(1), eventUpdate(2)]);
  applyUpdates([eventUpdate(1), eventUpdate(2), eventUpdate(3)]);

  expect(events.value.map(({ id }) => id)).toEqual([1, 2, 3]);
});

it('ignores an election that a restarted cluster resends with a new ID', () => {
  const electionUpdate = (id: number, term: number): ClusterUpdate => ({
    kind: 'event',
    event: {
      id,
      at: term,
      kind: 'election',
      term,
      leader: 'n1',
      before: null,
      waitedMs: null,
      steps: [],
    },
  });
  applyUpdates([electionUpdate(1, 2)]);
  applyUpdates([electionUpdate(100, 2), electionUpdate(101, 3)]);

  expect(events.value.map(({ id }) => id)).toEqual([1, 101]);
});

it('sorts events by time, not by arrival', () => {
  const delayedUpdate = eventUpdate(4) as Extract<ClusterUpdate, { readonly kind: 'event' }>;
  applyUpdates([eventUpdate(1), eventUpdate(3)]);
  applyUpdates([{ ...delayedUpdate, event: { ...delayedUpdate.event, at: 2 } }]);

  expect(events.value.map(({ id }) => id)).toEqual([1, 4, 3]);
});

it('breaks the chart line where samples are missing', () => {
  const samples = [1_000, 2_000, 60_000].map((timestamp) => ({
    at: timestamp,
    writesPerSecond: timestamp,
    writeMs: null,
  }));

  expect(toSeries(samples, ({ writesPerSecond }) => writesPerSecond)).toEqual([
    [1, 2, 2.001, 60],
    [1_000, 2_000, null, 60_000],
  ]);
});

it.each([
  ['no samples', [], [940, 1_000]],
  ['one sample', [990], [930, 990]],
  ['minutes of samples', [700, 990], [700, 990]],
])('gives a chart with %s a time axis of at least one minute', (_, seconds, range) => {
  expect(computeTimeRange(seconds, 1_000_000)).toEqual(range);
});
