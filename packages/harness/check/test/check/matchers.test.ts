// Tests the matchers on small written histories, with and without `.not`.
import type { History, Operation, Outcome, TimelineEvent } from '@corral/history-checker';
import { beforeAll, describe, it } from 'vitest';
import type { Assertion } from 'vitest';
import { expect } from '../../src/check/vitest.js';
import { getErrorMessage, readReports, removeResultsAfterAll } from '../support/test-results.js';

type Write = readonly [outcome: 'ok' | 'unknown' | 'not-taken', from: number, to?: number];
type Matcher = (assertion: Assertion) => void;

removeResultsAfterAll(import.meta.filename);

const linearizable: Matcher = (assertion) => assertion.toBeLinearizable();
const noLoss: Matcher = (assertion) => assertion.toHaveLostNoAcknowledgedWrite();
const gapBelow =
  (limit: number): Matcher =>
  (assertion) =>
    assertion.toHaveWriteGapBelow(limit);

/** Returns `undecided` if the matcher fails both with and without `.not`. */
function decide(history: History, matcher: Matcher): string {
  if (getErrorMessage(() => matcher(expect(history))) === '') return 'holds';
  return getErrorMessage(() => matcher(expect(history).not)) === '' ? 'violated' : 'undecided';
}

function fault(at: number, text = `kill at ${at}`): TimelineEvent {
  return { kind: 'fault', at, text };
}

function succeed(value: string, index: number): Outcome {
  const node = { value, modifiedIndex: index, createdIndex: index };
  return { kind: 'ok', node, previous: undefined };
}

/** Each write creates its own key, and no key is read. */
function etcdHistory(writes: readonly Write[], marks: readonly TimelineEvent[] = []): History {
  const operations = writes.map(([kind, invokedAt, returnedAt = invokedAt + 1], i): Operation => {
    const key = `${i + 1}`;
    const outcome = kind === 'ok' ? succeed(key, i + 1) : { kind };
    return {
      client: i,
      key,
      action: { kind: 'create', value: key },
      invokedAt,
      returnedAt,
      outcome,
    };
  });
  return { operations, marks };
}

function setHistory(writes: readonly Write[], marks: readonly TimelineEvent[] = []): History {
  const history = etcdHistory(writes, marks);
  return { ...history, set: { finalRead: history.operations.map(({ key }) => key) } };
}

function withRead(history: History, key: string, outcome: Outcome, invokedAt = 100): History {
  const action = { kind: 'get', quorum: true } as const;
  const read = { client: 99, key, action, invokedAt, returnedAt: invokedAt + 1, outcome };
  return { ...history, operations: [...history.operations, read] };
}

function failures(count: number, from: number): readonly Write[] {
  return Array.from({ length: count }, (_, i) => ['unknown', from + i]);
}

const notFound = { kind: 'refused', reason: 'not-found', index: 9 } as const;
const oneWrite = etcdHistory([['ok', 0]]);
const twoWrites = etcdHistory([
  ['ok', 0],
  ['ok', 2],
]);
const twoAdds = setHistory([
  ['ok', 0],
  ['ok', 50, 60],
]);

describe('the matchers', () => {
  it.for<[string, History, string]>([
    ['a write that was read', withRead(oneWrite, '1', succeed('1', 1)), 'holds holds holds'],
    ['a lost write', withRead(oneWrite, '1', notFound), 'violated violated holds'],
    ['a lost and an unread write', withRead(twoWrites, '1', notFound), 'violated violated holds'],
    ['an unread write', withRead(twoWrites, '1', succeed('1', 1)), 'holds undecided holds'],
    [
      'a failed final read',
      withRead(oneWrite, '1', { kind: 'not-taken' }),
      'holds undecided holds',
    ],
    ['no operation', etcdHistory([]), 'undecided undecided undecided'],
    [
      'no acknowledged write',
      withRead(etcdHistory([['unknown', 0]]), '1', notFound),
      'undecided undecided undecided',
    ],
    ['a complete set', twoAdds, 'undecided holds holds'],
    ['a lost ID', { ...twoAdds, set: { finalRead: ['2'] } }, 'undecided violated holds'],
    [
      'a duplicated ID',
      { ...twoAdds, set: { finalRead: ['1', '2', '2'] } },
      'undecided undecided holds',
    ],
    ['a set without a final read', { ...twoAdds, set: {} }, 'undecided undecided undecided'],
  ])('decide on %s', ([, history, expected]) => {
    const findings = [linearizable, noLoss, gapBelow(1_000)].map((matcher) =>
      decide(history, matcher),
    );

    expect(findings.join(' ')).toBe(expected);
  });

  it.for([undefined, {}, Promise.resolve(oneWrite)])('reject %o, which is no history', (value) => {
    expect(() => expect(value).not.toBeLinearizable()).toThrow('this matcher expects a history');
  });

  it('link each failure to a report of that failure', async () => {
    const lost = withRead(oneWrite, '1', notFound);
    const messages = [
      () => expect({ ...twoAdds, set: { finalRead: [] } }).toHaveLostNoAcknowledgedWrite(),
      () => expect({ ...twoAdds, set: { finalRead: ['1'] } }).toHaveLostNoAcknowledgedWrite(),
      () => expect(twoAdds).toHaveWriteGapBelow(5),
      () => expect(oneWrite).not.toBeLinearizable(),
      () => expect(lost).toHaveLostNoAcknowledgedWrite(),
      () => expect(oneWrite).toHaveLostNoAcknowledgedWrite(),
    ].map(getErrorMessage);

    const headlines = messages.map((message) => message.split('\n')[0]);
    const reports = await readReports(messages.join('\n'));
    expect(headlines).toEqual([
      expect.stringMatching(/^expected a history that is free of lost writes, but 2 of 2 /),
      expect.stringContaining('but 1 of 2 '),
      'expected a history that is free of write gaps of 5 or longer, but no write was acknowledged for 10 ms',
      'expected a history that is not linearizable',
      expect.stringContaining('but an acknowledged write was lost: 1 = 1'),
      expect.stringMatching(/could not be verified.*; use the history that stop\(\) returns$/),
    ]);
    expect(reports.map(({ page }) => /<h1>.*?The test failed: (.*)<\/h1>/.exec(page)?.[1])).toEqual(
      headlines,
    );
    expect(messages[0]).toMatch(
      /that-failure\/\S*timeline.html\n.*\n {2}reproduce .*that failure\$'$/,
    );
  });

  it('name the key that is not linearizable', () => {
    expect(() => linearizable(expect(withRead(oneWrite, '1', notFound)))).toThrow(
      'linearizable, but 1: ',
    );
  });

  it('keep both reports of an assertion that fails twice', () => {
    const assertion = expect(twoAdds);

    expect(getErrorMessage(() => linearizable(assertion))).toContain('this matcher cannot tell');
    expect(getErrorMessage(() => gapBelow(1)(assertion))).toContain('/report-2/');
  });

  it('keep one report while `expect.poll` retries', async () => {
    const histories = [withRead(oneWrite, '1', succeed('1', 1)), oneWrite, oneWrite];

    await expect.poll(() => histories.pop(), { interval: 1 }).toHaveLostNoAcknowledgedWrite();

    expect(getErrorMessage(() => noLoss(expect(oneWrite)))).toContain('/report-2/');
  });
});

describe('toHaveWriteGapBelow', () => {
  const recovered: readonly Write[] = [
    ['ok', 0],
    ['unknown', 20],
    ['ok', 30],
  ];

  describe.for([
    ['etcd', etcdHistory],
    ['a service', setHistory],
  ] as const)('for %s', ([, toHistory]) => {
    it.for<[string, readonly Write[], readonly TimelineEvent[], string]>([
      ['writes resumed after the fault', recovered, [fault(10)], 'holds'],
      [
        'the fault failed no write',
        [
          ['ok', 0],
          ['ok', 11],
        ],
        [fault(10)],
        'holds',
      ],
      [
        'only an election follows the last write',
        recovered,
        [fault(10), { ...fault(40), kind: 'election' }],
        'holds',
      ],
      [
        'writes resumed after the first fault, but not after the last',
        [...recovered, ['unknown', 50]],
        [fault(10), fault(40)],
        'undecided',
      ],
      [
        'no write was sent after the fault',
        [
          ['ok', 0],
          ['ok', 10, 20],
        ],
        [fault(10)],
        'undecided',
      ],
      [
        'writes succeeded only until the fault took effect',
        [
          ['ok', 11],
          ['not-taken', 13],
          ['ok', 13],
        ],
        [fault(10)],
        'undecided',
      ],
      [
        'a write failed only before the fault',
        [
          ['ok', 0],
          ['unknown', 5],
          ['ok', 7],
        ],
        [fault(10)],
        'undecided',
      ],
      [
        'the last 9 writes failed',
        [...recovered, ['unknown', 31], ...failures(9, 40)],
        [fault(10)],
        'holds',
      ],
      ['the last 10 writes failed', [...recovered, ...failures(10, 40)], [fault(10)], 'undecided'],
      [
        '10 writes failed before the last one',
        [['ok', 0], ...failures(10, 2), ['ok', 20]],
        [],
        'holds',
      ],
      [
        'the last write hung for 999 ms',
        [
          ['ok', 0],
          ['unknown', 1, 1_000],
        ],
        [],
        'holds',
      ],
      [
        'the last write hung for a second',
        [
          ['ok', 0],
          ['unknown', 1, 1_001],
        ],
        [],
        'undecided',
      ],
      [
        'an open outage exceeds the limit',
        [
          ['ok', 0],
          ['unknown', 20, 6_000],
        ],
        [fault(10)],
        'violated',
      ],
      [
        'writes keep failing after the fault',
        [
          ['ok', 0],
          ['unknown', 20],
          ['unknown', 30],
        ],
        [fault(10)],
        'undecided',
      ],
      [
        'a write failed after one that failed as the fault began',
        [
          ['unknown', 10],
          ['ok', 11],
          ['unknown', 13],
        ],
        [fault(10)],
        'undecided',
      ],
      [
        'a write that was recorded earlier ended last',
        [
          ['ok', 0, 5],
          ['ok', 0, 1],
          ['unknown', 2, 1_004],
        ],
        [],
        'holds',
      ],
      [
        'a write hung for a second after the last response',
        [
          ['ok', 0, 5],
          ['ok', 0, 1],
          ['unknown', 2, 1_005],
        ],
        [],
        'undecided',
      ],
    ])('decides when %s', ([, writes, marks, expected]) => {
      expect(decide(toHistory(writes, marks), gapBelow(5_000))).toBe(expected);
    });
  });

  describe('for etcd, with a fault after the last write', () => {
    const halted = etcdHistory([['ok', 0]], [fault(10)]);
    const read = withRead(halted, '1', succeed('1', 1));

    it('takes a later linearizable read for a recovery', () => {
      expect(decide(read, gapBelow(50))).toBe('holds');
    });

    it.for<[string, History]>([
      ['no read', halted],
      ['a failed read', withRead(halted, '1', { kind: 'not-taken' })],
      ['a read before the fault', withRead(halted, '1', succeed('1', 1), 10)],
      [
        'a serializable read',
        {
          ...read,
          operations: read.operations.map((operation) =>
            operation.action.kind === 'get'
              ? { ...operation, action: { kind: 'get', quorum: false } }
              : operation,
          ),
        },
      ],
    ])('is undecided after %s', ([, history]) => {
      expect(() => expect(history).toHaveWriteGapBelow('1m')).toThrow(
        'but the workload stopped before writes resumed after "kill at 10"; call progress() first',
      );
    });
  });

  it.for<[number, number, string]>([
    [1, 100, 'undecided'],
    [1, 101, 'holds'],
    [0.5, 100, 'holds'],
  ])(
    'decides on a write at %d that timed out, with a limit of %d: %s',
    ([sentAt, limit, expected]) => {
      const history = etcdHistory([
        ['ok', 0],
        ['unknown', sentAt],
      ]);
      const operations = history.operations.map((write, i) =>
        i === 0 ? write : { ...write, returnedAt: undefined },
      );
      const read = withRead(
        withRead({ ...history, operations }, '1', succeed('1', 1)),
        '2',
        notFound,
        500,
      );

      expect(decide(read, gapBelow(limit))).toBe(expected);
    },
  );

  it('reports an open outage without a fault', () => {
    expect(() =>
      expect(setHistory([['ok', 0], ...failures(10, 5)])).toHaveWriteGapBelow('1m'),
    ).toThrow('before writes resumed; call');
  });

  it('does not take a failed comparison for an outage', () => {
    const { operations } = etcdHistory([
      ['ok', 0],
      ['ok', 2_000],
    ]);
    const rejected = operations.map((write, i) =>
      i === 0 ? write : { ...write, outcome: notFound },
    );

    expect({ operations: rejected, marks: [] }).toHaveWriteGapBelow('1m');
  });

  it('fails a gap that equals the limit, and names its fault', () => {
    const history = setHistory(
      [
        ['ok', 0],
        ['ok', 1, 101],
      ],
      [fault(0.5), fault(50)],
    );

    expect(decide({ ...history, marks: [] }, gapBelow(101))).toBe('holds');
    expect(() => expect(history).toHaveWriteGapBelow('100ms')).toThrow(
      'for 100 ms, during kill at 50\n',
    );
  });

  it.for([NaN, -1, 'soon', undefined])('rejects the limit %s, also with `.not`', (limit) => {
    expect(() => expect(twoAdds).not.toHaveWriteGapBelow(limit as number)).toThrow(/duration/);
  });

  it("suggests `failover: 'quick'` if the limit is shorter than an etcd election", () => {
    expect(() => expect({ ...oneWrite, couldBeQuicker: true }).toHaveWriteGapBelow(0)).toThrow(
      /no write was acknowledged for 1 ms\. As with etcd, .* failover: 'quick' in the cluster spec/,
    );
  });
});

describe('a matcher outside of a test', () => {
  let message = '';
  beforeAll(() => {
    message = getErrorMessage(() => noLoss(expect(oneWrite)));
  });

  it('saves its report for the file', () => {
    expect(message).toMatch(/matchers.test.ts\/test\/timeline.html\n[^]*matchers.test.ts$/);
  });
});
