// Tests the reasons that the set checker gives, and the histories on which it cannot decide.
import { describe, expect, it } from 'vitest';
import type { NodeCopy, Operation, Outcome, TimelineEvent } from '../../src/index.js';
import { checkSet } from '../../src/index.js';

const acknowledged: Outcome = { kind: 'ok', node: undefined, previous: undefined };

function add(key: string, returnedAt = 1, outcome = acknowledged): Operation {
  return {
    client: 0,
    key,
    action: { kind: 'create', value: key },
    invokedAt: 0,
    returnedAt,
    outcome,
  };
}

function check(
  operations: readonly Operation[],
  finalRead: readonly string[],
  marks: readonly TimelineEvent[] = [],
): string {
  const { kind, reason } = checkSet({ operations, marks, set: { finalRead } });
  return `${kind}: ${reason}`;
}

describe('checkSet', () => {
  const indeterminate = add('2', 1, { kind: 'unknown' });

  it('accepts an indeterminate add that is read never or once, but not twice', () => {
    const complete = 'complete: the final read returned every acknowledged write (1)';

    expect(check([add('1'), indeterminate], ['1'])).toBe(complete);
    expect(check([add('1'), indeterminate], ['2', '1'])).toBe(complete);
    expect(check([add('1'), indeterminate], ['2', '1', '2'])).toBe(
      'violation: 1 ID was added once but read more than once (2)',
    );
  });

  it('accepts an ID whose add was rejected, and then succeeded on a retry', () => {
    expect(check([add('1', 1, { kind: 'not-taken' }), add('1')], ['1'])).toMatch(/^complete/);
  });

  it('reports IDs that were read although their adds had no effect', () => {
    const rejected = ['2', '3'].map((id) => add(id, 1, { kind: 'not-taken' }));

    expect(check([add('1'), ...rejected], ['1', '2', '3'])).toBe(
      'violation: 2 IDs were read although the add had failed with no effect (2, 3)',
    );
  });

  const equal = { node: 'w1', missing: [], extra: [] };
  const different = { node: 'w2', missing: ['1'], extra: ['8', '9'] };
  const unreadable = { node: 'w3', failure: 'timed\n  out\n' };
  const checkCopies = (finalRead: readonly string[], copies: readonly NodeCopy[]) => {
    const operations = [add('1'), add('2'), add('3', 1, { kind: 'not-taken' })];
    return checkSet({ operations, marks: [], set: { finalRead, copies } });
  };

  it.each([
    ['complete', [equal], 'the final read returned every acknowledged write (2)'],
    [
      'unknown',
      [equal, unreadable],
      'the final read returned every acknowledged write (2), but the copy on w3 could not be read: timed out',
    ],
    [
      'violation',
      [unreadable, different, { ...equal, extra: ['8'] }],
      'the copy on w2 differs from the final read: 1 ID was missing (1) and 2 IDs were extra (8, 9); ' +
        'the copy on w1 differs from the final read: 1 ID was extra (8); ' +
        'the copy on w3 could not be read: timed out',
    ],
  ])('names each copy that differs or is unreadable (%s)', (kind, copies, reason) => {
    expect(checkCopies(['1', '2'], copies)).toMatchObject({ kind, reason });
  });

  it.each([
    [['1', '2'], [unreadable], undefined],
    [['1'], [unreadable], ['lost']],
    [['1', '2', '3'], [], ['unexpected']],
    [['1', '1', 'x'], [different], ['lost', 'duplicated', 'unexpected', 'diverged']],
  ])('lists the anomalies of the final read %j', (finalRead, copies, anomalies) => {
    expect(checkCopies(finalRead, copies).anomalies).toEqual(anomalies);
  });

  it('cannot decide without a final read', () => {
    expect(checkSet({ operations: [add('1')], marks: [], set: {} })).toMatchObject({
      kind: 'unknown',
      lost: [],
    });
  });

  it('does not take a read for an add', () => {
    const read: Operation = { ...add('all'), action: { kind: 'get', quorum: true } };

    expect(check([add('1'), read], ['1'])).toMatch(/^complete/);
  });

  it('reports an invented ID once, even if it was read twice', () => {
    expect(check([add('1')], ['1', 'x', 'x'])).toMatch(
      /^violation: 1 ID was read but never added \("x"\): [^;]*$/,
    );
  });

  it.each<[string, readonly Operation[], readonly string[], string]>([
    ['no add was acknowledged', [indeterminate], ['2'], 'no write was acknowledged'],
    ['only foreign IDs were read', [add('1')], ['x'], 'none of the 1 acknowledged IDs was read'],
    [
      'the history has a delete',
      [add('1'), { ...add('1'), action: { kind: 'delete' } }],
      [],
      'each write to a set must be a create, but one is a delete',
    ],
  ])('cannot decide if %s', (_name, operations, finalRead, reason) => {
    expect(check(operations, finalRead)).toContain(`unknown: ${reason}`);
  });

  it('lists the first five lost IDs in the order of their responses, and shortens long ones', () => {
    const ids = ['x'.repeat(41), 'y'.repeat(40), '3', '4', '5', '6'];
    const adds = ids.map((id, i) => add(id, i)).reverse();
    const listed = `"${'x'.repeat(40)}...", "${'y'.repeat(40)}", 3, 4, 5`;

    expect(check(adds, [])).toBe(
      `violation: 6 of 6 acknowledged writes were lost, written with no fault on the timeline (${listed}, ...)`,
    );
    expect(check(adds, ['6'])).toContain(`(${listed})`);
  });

  it.each([
    [[900], '0.10 s before "kill"'],
    [[1_000], '0.00 s into "kill"'],
    [[3_000], '2.00 s into "kill"'],
    [[1_600], '0.10 s into "cut"'],
    [[1_701], '0.70 s into "kill"'],
    [[1_499], '0.50 s into "kill"'],
    [[3_500], '0.50 s after "kill" ended'],
    [[8_000], '1.00 s before "reset"'],
    [[1_000, 1_600, 99_000], 'from 0.00 s into "kill" to 90.00 s after "reset"'],
  ])('relates losses at %j ms to the nearest fault', (times, period) => {
    const marks: readonly TimelineEvent[] = [
      { at: 1_000, until: 3_000, kind: 'fault', text: 'kill' },
      { at: 1_500, until: 1_700, kind: 'fault', text: 'cut' },
      { at: 3_500, kind: 'election', text: 'n2 leads' },
      { at: 9_000, kind: 'fault', text: 'reset' },
    ];

    expect(
      check(
        times.map((time) => add(String(time), time)),
        [],
        marks,
      ),
    ).toContain(`, written ${period} (`);
  });
});
