// Two runs beside each other: which rows they have in common, and where they first differ.
import { describe, expect, it } from 'vitest';
import { outlineOf } from '../../src/report/page/outline.js';
import { firstDifference, sideBySide } from '../../src/report/page/side-by-side.js';
import type { Row } from '../../src/report/page/side-by-side.js';
import { stepsOf } from '../../src/report/page/steps.js';
import { runOf } from '../support/runs.js';

function rowsOf(shown: string, plain: string): readonly Row[] {
  return sideBySide(stepsOf(runOf(shown)), stepsOf(runOf(plain)));
}

describe('two runs', () => {
  it('meet at requests of the same name, whatever is between them', () => {
    const rows = rowsOf(
      'Get a\nPut b -> taken !answer-lost\nPut b -> taken\nPut d',
      'Get a\nPut b -> taken\nPut c\nPut d',
    );

    expect(rows.map(({ shown, plain }) => `${shown?.text ?? ''} | ${plain?.text ?? ''}`)).toEqual([
      'Get a | Get a',
      'Put b | Put b',
      'Put b | ',
      ' | Put c',
      'Put d | Put d',
      'the command exited with 0 | the command exited with 0',
    ]);
  });

  it('keep most of their rows together when one request has changed its place', () => {
    const rows = rowsOf('Put a\nPut b\nPut c\nPut d', 'Put d\nPut a\nPut b\nPut c');

    expect(
      rows.filter(({ shown, plain }) => shown !== undefined && plain !== undefined),
    ).toHaveLength(4);
  });

  it.each<[string, string, string, string | undefined]>([
    [
      'a second request that met the first one',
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
      'an event that never came, and not the watch that was begun anew',
      'Watch a -> watching\nEvent a !watch-ended\nWatch a -> watching',
      'Watch a -> watching\nEvent a -> delivered\nEvent b -> delivered',
      'Event b occurred only without the fault',
    ],
    [
      'another answer',
      'Put a !refused\nGet b -> no such key',
      'Put a -> taken\nGet b -> found',
      '“no such key” instead of “found” for Get b',
    ],
    [
      'nothing, when a refused request is sent again',
      'Put a !refused\nPut a -> taken',
      'Put a -> taken',
      undefined,
    ],
    [
      'nothing, when reads come more often and writes in another order',
      'Put a -> taken !answer-lost\nGet b\nGet b\nPut d\nPut c',
      'Put a -> taken\nGet b\nPut c\nPut d',
      undefined,
    ],
    [
      'nothing before the failure',
      'Put x\nPut a -> taken !answer-lost',
      'Put a -> taken',
      undefined,
    ],
  ])('first differ in %s', (_, shown, plain, difference) => {
    expect(firstDifference(rowsOf(shown, plain))?.text).toBe(difference);
  });
});

describe('a long run', () => {
  const busy = Array.from({ length: 400 }, (_, i) => `Put ${i}`);

  it('stands open around the failure, the first difference and the end', () => {
    const shown = busy.with(100, 'Put 100 -> taken !answer-lost').with(300, 'Delete 300');
    const { parts } = outlineOf(rowsOf(shown.join('\n'), busy.join('\n')), true);
    const open = parts.filter((part) => part.length === 1).map(([line]) => line?.[0]?.shown?.text);

    expect(parts.filter((part) => part.length > 1)).toHaveLength(3);
    expect(open).toEqual(
      expect.arrayContaining(['Put 97', 'Put 100', 'Put 108', 'Delete 300', 'Put 399']),
    );
    expect(open.length).toBeLessThan(25);
  });

  it('has one line for the same again and again', () => {
    const rows = rowsOf(`Put a !refused\n${'Get b -> found\n'.repeat(12)}Put c`, '');
    const { parts } = outlineOf(rows, false);

    expect(parts.flat().map((line) => line.length)).toEqual([1, 12, 1, 1]);
  });
});
