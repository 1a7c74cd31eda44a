// Tests the lanes of a report's timeline.
import { expect, it } from 'vitest';
import { checkHistory, renderHistory } from '../../src/index.js';
import type { History, Operation, TimelineEvent } from '../../src/index.js';

const powerLoss: TimelineEvent = {
  kind: 'fault',
  at: 10_000,
  until: 20_000,
  text: 'power-loss w2,w10',
  nodes: ['w2', 'w10'],
};

/** Spreads the adds over 96 s, so that a second is 10 pixels wide. They alternate between w1 and w2. */
function createSet(
  count: number,
  marks: readonly TimelineEvent[],
  ...lostIds: readonly string[]
): History {
  const operations = Array.from({ length: count }, (_, i): Operation => ({
    client: 0,
    node: `w${1 + (i % 2)}`,
    key: String(i),
    action: { kind: 'create', value: String(i) },
    invokedAt: (i * 96_000) / count,
    returnedAt: ((i + 1) * 96_000) / count,
    outcome: { kind: 'ok', node: undefined, previous: undefined },
  }));
  const finalRead = operations.map(({ key }) => key).filter((id) => !lostIds.includes(id));
  return { operations, marks, set: { finalRead } };
}

function render(history: History): string {
  return renderHistory(checkHistory(history), history);
}

/** Returns the markup of each lane of the first timeline in `page`, by name. */
function findLanes(page: string): Readonly<Record<string, string>> {
  const svg = /class="scene timeline">.*?<\/svg>/s.exec(page)?.[0] ?? '';
  const lanes = svg.split('<g transform').slice(1);
  return Object.fromEntries(lanes.map((lane) => [/<title>(.*?)</.exec(lane)?.[1] ?? '', lane]));
}

it('draws a fault and the recovery from it only in the lanes of its nodes', () => {
  const note = { kind: 'note', at: 25_000, text: 'db runs', nodes: ['w2', 'w10'] } as const;

  const lanes = findLanes(render(createSet(96, [powerLoss, note])));

  expect(Object.keys(lanes)).toEqual(['w1', 'w2', 'w10']);
  expect(lanes['w1']).not.toMatch(/fault|recovery/);
  expect(lanes['w2']).toMatch(/<rect x="196.0" y="16" width="100.0".*>power-loss w2,w10</);
  expect(lanes['w2']).toContain('"recovery response" d="M296.0 19.5H316.0"');
  expect(lanes['w10']).toContain('"recovery unit" d="M296.0 19.5H346.0"');
});

it('marks one lost write among many at full height, on a page that does not grow with them', () => {
  const page = render(createSet(10_000, [powerLoss], '1001'));

  for (const lanes of [page, page.split('Around the largest loss')[1] ?? ''].map(findLanes)) {
    expect(lanes['lost']).toContain('>✗ 1 lost<');
    expect(lanes['w2']).toMatch(/"anomaly" d="M\d+ \d+v-22.0h4V\d+z"/);
    expect(lanes['w1']).toContain('"anomaly" d=""');
  }
  expect(page.length).toBeLessThan(40_000);
});

it('zooms in on the largest loss, although another came first', () => {
  const page = render(createSet(96, [powerLoss], '10', '60', '61', '62'));

  const lanes = findLanes(page.split('Around the largest loss (3 of 4 lost writes)')[1] ?? '');
  expect(lanes['lost']).toContain('lost<');
  expect(lanes['w2']).not.toContain('power-loss');
});

it.each([
  ['cluster', []],
  ['w1', ['w1']],
])('keeps crowded labels apart in the lane of %s, and lists them in full', (name, nodes) => {
  const marks = Array.from({ length: 97 }, (_, i) => {
    const at = 96_000 - i * 1_000;
    return { ...powerLoss, at, until: at + (i % 13) * 1_000, nodes };
  });

  const page = render(createSet(96, marks));

  const labels = [
    ...(findLanes(page)[name] ?? '').matchAll(/"label" x="(.+?)" y="(.+?)" textLength="(.+?)"/g),
  ].map(([, x, y, length]) => ({ y, from: Number(x), to: Number(x) + Number(length) }));
  const overlapping = labels.filter((a) =>
    labels.some((b) => a !== b && a.y === b.y && a.from < b.to && b.from < a.to),
  );
  expect(labels.length).toBeGreaterThan(20);
  expect(overlapping).toEqual([]);
  expect(new Set(labels.map(({ y }) => y)).size).toBeLessThanOrEqual(10);
  expect(page.match(/<td>fault: power-loss w2,w10</g)).toHaveLength(97);
});

it('escapes the names of nodes and the texts of events', () => {
  const page = render(createSet(96, [{ ...powerLoss, text: '<i>', nodes: ['<u>'] }]));

  expect(findLanes(page)['&#60;u&#62;']).toContain('>&#60;i&#62;<');
  expect(page).not.toMatch(/<[iu]>|NaN|Infinity|undefined/);
});

it('draws the faults of a history without requests', () => {
  expect(Object.keys(findLanes(render({ operations: [], marks: [powerLoss] })))).toEqual([
    'w2',
    'w10',
  ]);
});

it('marks the lost write and the violation of a register without indexes', () => {
  const operations = createSet(3, []).operations.map((operation, i): Operation => {
    const value = i === 1 ? 'new' : 'old';
    return {
      ...operation,
      key: 'register',
      returnedAt: operation.invokedAt + 1,
      action: i === 2 ? { kind: 'get', quorum: true } : { kind: 'set', value },
      outcome: {
        kind: 'ok',
        node: { value, modifiedIndex: 0, createdIndex: 0 },
        previous: undefined,
      },
    };
  });

  const lanes = findLanes(render({ operations, marks: [powerLoss] }));

  expect(Object.keys(lanes)).toEqual(['violation', 'lost', 'w1', 'w2', 'w10']);
});

it('names diverged copies in the heading', () => {
  const set = { finalRead: ['0'], copies: [{ node: 'w2', missing: ['0'], extra: [] }] };

  expect(render({ ...createSet(1, []), set })).toContain('</b> Diverged copies</h1>');
});
