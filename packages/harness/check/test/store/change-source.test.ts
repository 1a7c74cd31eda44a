import { describe, expect, it } from 'vitest';
import type { ChangeSource } from '../../src/store/change-source.js';
import { withoutRepeatedEvents, withoutSkippedEvents } from '../../src/store/change-source.js';

const gone = new Error('the history is gone');

describe('withoutSkippedEvents', () => {
  it('reads the events that a long poll skipped from the history', async () => {
    const source = createSource({ 1: [[3], [1]], 2: [[3], [3]] });
    expect(await readIndexes(withoutSkippedEvents(source))).toEqual([1, 3]);
  });

  it('rejects if the skipped events have left the history', async () => {
    const source = createSource({ 1: [[2_000], [gone]] });
    await expect(readIndexes(withoutSkippedEvents(source))).rejects.toBe(gone);
  });
});

describe('withoutRepeatedEvents', () => {
  it('drops the events that a rewound watch repeats', async () => {
    const source = createSource({ 1: [[1, 2, 1, 2, 3]] });
    expect(await readIndexes(withoutRepeatedEvents(source))).toEqual([1, 2, 3]);
  });

  it('resumes a watch that was rewound to a compacted revision', async () => {
    const source = createSource({ 1: [[1, gone]], 2: [[2]] });
    expect(await readIndexes(withoutRepeatedEvents(source))).toEqual([1, 2]);
  });

  it('rejects if the next event has been compacted', async () => {
    const source = createSource({ 1: [[1, gone]], 2: [[gone]] });
    await expect(readIndexes(withoutRepeatedEvents(source))).rejects.toBe(gone);
  });
});

/** For each start revision, `watches` lists what the successive watches from that revision deliver. */
function createSource(watches: Record<number, (number | Error)[][]>): ChangeSource {
  return {
    async *watch(fromRevision) {
      for (const index of watches[fromRevision]?.shift() ?? []) {
        if (index instanceof Error) throw index;
        yield await Promise.resolve({ index, key: '/key', value: 'x' });
      }
    },
    isHistoryGone: (error) => error === gone,
    describeGap: () => Promise.resolve({ revision: 0 }),
  };
}

async function readIndexes(source: ChangeSource): Promise<number[]> {
  const indexes: number[] = [];
  for await (const { index } of source.watch(1, new AbortController().signal)) indexes.push(index);
  return indexes;
}
