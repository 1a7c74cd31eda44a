// Tests the timeline's lanes, their layout as boxes, and the time range.
import type { ClusterEvent, ClusterEventData } from '@corral/cluster';
import { describe, expect, it } from 'vitest';
import { layOutBoxes, buildLanes, addElectionLanes } from '../../src/page/timeline/lanes.js';
import type { LaneItem } from '../../src/page/timeline/lanes.js';
import { panRange, computeTicks, zoomRange } from '../../src/page/timeline/time-range.js';

let events: ClusterEvent[] = [];
const addEvent = (timestamp: number, eventData: ClusterEventData): void => {
  events = [...events, { ...eventData, id: events.length + 1, at: timestamp }];
};
const kill = (node: string) => ({ kind: 'kill', node }) as const;

describe('buildLanes', () => {
  events = [];
  addEvent(10, {
    kind: 'election',
    term: 1,
    leader: 'n1',
    before: null,
    waitedMs: null,
    steps: [],
  });
  addEvent(100, { kind: 'fault', fault: 1, spec: kill('n1') });
  addEvent(130, {
    kind: 'election',
    term: 2,
    leader: 'n2',
    before: 'n1',
    waitedMs: 30,
    steps: [{ at: 120, node: 'n2', did: 'stood' }],
  });
  addEvent(150, { kind: 'fault', fault: 2, spec: kill('n3') });
  addEvent(200, { kind: 'healed', fault: 1, spec: kill('n1') });
  addEvent(300, { kind: 'fault', fault: 3, spec: kill('n1') });
  addEvent(310, { kind: 'order', node: 'w1', action: 'restart' });
  const lanes = buildLanes(events, { activeFaultIds: [2], hasLeader: true });
  const spans = (lane: number, layer = 0): readonly string[] =>
    lanes[lane]?.layers[layer]?.map(({ text, from, to }) => `${text} ${from}-${to}`) ?? [];

  it("shows each leader's span and the gaps without a leader", () => {
    expect(spans(0)).toEqual(['n1 10-100', 'n2 130-Infinity']);
    expect(spans(0, 1)).toEqual(['writes waited 30 ms 100-130']);
  });

  it('shows an open-ended gap while there is no leader', () => {
    const [leaderLane] = buildLanes(events, { activeFaultIds: [2], hasLeader: false });
    const gap = leaderLane?.layers[1]?.at(-1);
    expect(gap).toMatchObject({ text: 'writes are waiting', from: 310, to: Infinity });
  });

  it('starts the leaderless gap only once the leader has finished stopping', () => {
    const spec = { kind: 'stop', node: 'n2' } as const;
    const stopFault = { kind: 'fault', fault: 4, spec, id: 99, at: 400, tookMs: 200 } as const;
    const [leaderLane] = buildLanes([...events, stopFault], {
      activeFaultIds: [4],
      hasLeader: false,
    });
    expect(leaderLane?.layers[1]?.at(-1)).toMatchObject({ text: 'writes are waiting', from: 600 });
  });

  it("shows each fault's span, with overlapping faults in separate rows", () => {
    // The second "n1 killed" fault is no longer active and has no recorded end, so its span is empty.
    expect(spans(1)).toEqual(['n1 killed 100-200', 'n1 killed 300-300']);
    expect(spans(2)).toEqual(['n3 killed 150-Infinity']);
    expect(spans(3)).toEqual(['w1 was restarted 310-310']);
  });

  it('adds lanes with election steps only when zoomed in', () => {
    const titles = (to: number) =>
      addElectionLanes(lanes, events, { from: 0, to }).map(({ title }) => title);

    expect(titles(1_000)).toEqual(['Leader', 'n2', 'Faults', '', 'Changes']);
    expect(titles(100_000)).toEqual(['Leader', 'Faults', '', 'Changes']);
  });
});

describe('layOutBoxes', () => {
  const createItem = (from: number, to = from): LaneItem => ({
    from,
    to,
    kind: 'fault',
    text: '',
    eventId: from,
  });
  const layOut = (items: readonly LaneItem[]) =>
    layOutBoxes(items, { from: 1_000, to: 2_000 }, { width: 500, now: 1_800 }).map(
      ({ x, width, count }) => [x, width, count],
    );

  it('clips boxes to the visible range and enforces a minimum width', () => {
    expect(
      layOut([
        createItem(0, 500),
        createItem(900, 1_200),
        createItem(1_500),
        createItem(1_900, 9_000),
        createItem(3_000),
      ]),
    ).toEqual([
      [0, 100, 1],
      [250, 5, 1],
      [450, 50, 1],
    ]);
  });

  it('ends an open-ended item at the current time', () => {
    expect(layOut([createItem(1_400, Infinity)])).toEqual([[200, 200, 1]]);
  });

  it('merges items that are too close together', () => {
    const dense = Array.from({ length: 10_000 }, (_, i) => createItem(1_000 + i / 10));
    const boxes = layOut(dense);

    expect(boxes).toHaveLength(1);
    expect(boxes[0]?.[2]).toBe(10_000);
    expect(layOut([createItem(1_000, 1_400), createItem(1_401), createItem(1_402)])).toEqual([
      [0, 200, 1],
      [200.5, 5.5, 2],
    ]);
  });
});

describe('time range', () => {
  it('zooms around an anchor and pans by a fraction', () => {
    expect(zoomRange({ from: 0, to: 1_000 }, 0.5, 0.25)).toEqual({ from: 125, to: 625 });
    expect(panRange({ from: 0, to: 1_000 }, -0.5)).toEqual({ from: -500, to: 500 });
  });

  it('places ticks at round times, with finer labels for shorter ranges', () => {
    const from = Date.UTC(2026, 0, 1, 12, 0, 0, 250);
    const tickLabels = (length: number) =>
      computeTicks({ from, to: from + length }, 400).map(({ text }) => text);

    expect(tickLabels(200)).toEqual([
      '12:00:00.250',
      '12:00:00.300',
      '12:00:00.350',
      '12:00:00.400',
      '12:00:00.450',
    ]);
    expect(tickLabels(60_000)).toEqual(['12:00:15', '12:00:30', '12:00:45', '12:01:00']);
    expect(tickLabels(4 * 3_600_000)).toEqual(['13:00', '14:00', '15:00', '16:00']);
  });
});
