// Tests how the HTML report shows the runs with and without a fault side by side: how it aligns
// them, finds their first difference, and collapses long runs.
import { describe, expect, it } from 'vitest';
import { foldRows } from '../../../src/report/page/folding.js';
import { findFirstDifference, alignRuns } from '../../../src/report/page/alignment.js';
import type { Row } from '../../../src/report/page/alignment.js';
import { buildTimeline } from '../../../src/report/page/timeline.js';
import { parseRun } from '../../support/runs.js';

function align(faulted: string, baseline: string): readonly Row[] {
  return alignRuns(buildTimeline(parseRun(faulted)), buildTimeline(parseRun(baseline)));
}

describe('the side-by-side view of the runs with and without a fault', () => {
  it('puts requests with the same name on the same row', () => {
    const rows = align(
      'Get a\nPut b -> taken !answer-lost\nPut b -> taken\nPut d',
      'Get a\nPut b -> taken\nPut c\nPut d',
    );

    expect(
      rows.map(({ faulted, baseline }) => `${faulted?.text ?? ''} | ${baseline?.text ?? ''}`),
    ).toEqual([
      'Get a | Get a',
      'Put b | Put b',
      'Put b | ',
      ' | Put c',
      'Put d | Put d',
      'the command exited with 0 | the command exited with 0',
    ]);
  });

  it('keeps the other requests aligned when one request has moved', () => {
    const rows = align('Put a\nPut b\nPut c\nPut d', 'Put d\nPut a\nPut b\nPut c');

    expect(
      rows.filter(({ faulted, baseline }) => faulted !== undefined && baseline !== undefined),
    ).toHaveLength(4);
  });

  it.each<[string, string, string, string | undefined]>([
    [
      'a retry that conflicts with its first attempt',
      'Txn a -> condition held !answer-lost\nTxn a -> condition did not hold',
      'Txn a -> condition held',
      'Txn a occurred only with the fault: condition did not hold',
    ],
    [
      'a write that happened twice',
      'Put a -> taken !answer-lost\nPut a -> taken',
      'Put a -> taken',
      'Put a occurred only with the fault: OK',
    ],
    [
      'a missing event, rather than the reopened watch',
      'Watch a -> watching\nEvent a !watch-ended\nWatch a -> watching',
      'Watch a -> watching\nEvent a -> delivered\nEvent b -> delivered',
      'Event b occurred only without the fault',
    ],
    [
      'a changed response',
      'Put a !refused\nGet b -> no such key',
      'Put a -> taken\nGet b -> found',
      '“no such key” instead of “found” for Get b',
    ],
    [
      'nothing, when a rejected request is retried',
      'Put a !refused\nPut a -> taken',
      'Put a -> taken',
      undefined,
    ],
    [
      'nothing, when reads are repeated and writes are reordered',
      'Put a -> taken !answer-lost\nGet b\nGet b\nPut d\nPut c',
      'Put a -> taken\nGet b\nPut c\nPut d',
      undefined,
    ],
    ['nothing before the fault', 'Put x\nPut a -> taken !answer-lost', 'Put a -> taken', undefined],
  ])('finds the first difference between the runs: %s', (_, faulted, baseline, difference) => {
    expect(findFirstDifference(align(faulted, baseline))?.text).toBe(difference);
  });
});

describe('the diagram of a long run', () => {
  const puts = Array.from({ length: 400 }, (_, i) => `Put ${i}`);

  it('collapses all rows except those near the fault, the first difference and the end', () => {
    const faulted = puts.with(100, 'Put 100 -> taken !answer-lost').with(300, 'Delete 300');
    const rows = align(faulted.join('\n'), puts.join('\n'));
    const sections = foldRows(rows, findFirstDifference(rows)?.row);
    const visible = sections
      .filter((section) => section.length === 1)
      .map(([line]) => line?.[0]?.faulted?.text);

    expect(sections.filter((section) => section.length > 1)).toHaveLength(3);
    expect(visible).toEqual(
      expect.arrayContaining(['Put 97', 'Put 100', 'Put 108', 'Delete 300', 'Put 399']),
    );
    expect(visible.length).toBeLessThan(25);
  });

  it('merges consecutive identical requests into one line', () => {
    const rows = align(`Put a !refused\n${'Get b -> found\n'.repeat(12)}Put c`, '');
    const sections = foldRows(rows, undefined);

    expect(sections.flat().map((line) => line.length)).toEqual([1, 12, 1, 1]);
  });
});
