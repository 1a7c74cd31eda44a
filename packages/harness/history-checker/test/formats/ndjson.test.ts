import { seededPrng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { HistoryFormatError, readHistory, writeHistory, type History } from '../../src/index.js';
import { makeHistory } from '../support/make-history.js';

const meta = '{"kind":"meta","format":"corral-history/1"}';
const copy = '{"kind":"copy","node":"w1","missing":["1"],"extra":[]}';
const invocation =
  '{"t":1,"kind":"invoke","op":0,"client":1,"f":"get","key":"/a","in":{"quorum":true}}';

describe('NDJSON history files', () => {
  it('round-trips operations, marks and metadata', () => {
    const shape = { operations: 200, clients: 4, keys: 3, unknownRate: 0.1, integerTimes: true };
    const { operations } = makeHistory(seededPrng(1), shape);
    const marks = [
      { at: 3, until: 5, kind: 'fault', text: 'kill n1', nodes: ['n1'] },
      { at: 4, kind: 'note', text: 'start n2' },
    ] as const;
    const history: History = { operations, marks };

    const lines = [...writeHistory(history, { seed: 7 })];

    const { meta: readMeta, history: roundTripped } = readHistory(lines);
    expect(readMeta).toEqual({ seed: 7 });
    expect(roundTripped.marks).toEqual(marks);
    expect(new Set(roundTripped.operations.map(toCanonicalJson))).toEqual(
      new Set(operations.map(toCanonicalJson)),
    );
    expect(lines[0]).toBe('{"kind":"meta","format":"corral-history/1","seed":7}');
  });

  it('accepts a byte order mark', () => {
    const { history } = readHistory([`\ufeff${meta}`, invocation]);

    expect(history.operations).toHaveLength(1);
  });

  it('distinguishes a v3 put from a set', () => {
    const put = invocation.replace('"get"', '"put"').replace('"quorum":true', '"value":"x"');

    const { history } = readHistory([meta, put]);

    expect(history.operations[0]?.action).toEqual({ kind: 'set', value: 'x', isPut: true });
    expect([...writeHistory(history)]).toEqual([meta, put]);
  });

  it('round-trips lock holds and watchers', () => {
    const times = { ttl: 2_000, renewedAt: 1.5, leftAt: 2, seenAt: 3 };
    const hold = { client: 1, lock: '/locks/a', createRevision: 4, ...times };
    const changes = [
      { index: 5, key: '/a/x', value: '1' },
      { index: 6, key: '/a/x', value: undefined },
    ];
    const watcher = { name: 'w1', key: '/a', recursive: true, changes };
    const history: History = {
      operations: [],
      marks: [],
      holds: [hold, { ...hold, heldFrom: 5, lastWrite: 6, goneFrom: 7, goneAt: 4 }],
      watchers: [
        watcher,
        {
          ...watcher,
          name: 'w2',
          from: 5,
          until: 6,
          cleared: [{ after: 1, next: 5, isKept: false }],
        },
      ],
    };

    expect(readHistory(writeHistory(history)).history).toEqual(history);
  });

  it.each([
    {},
    { finalRead: [] },
    {
      finalRead: ['1', '2'],
      copies: [
        { node: 'w1', missing: [], extra: [] },
        { node: 'w2', missing: ['1'], extra: ['3'] },
        { node: 'w3', failure: 'timed out' },
      ],
    },
  ])('round-trips the final read and the copies of a set (case %#)', (set) => {
    expect(readHistory(writeHistory({ operations: [], marks: [], set })).history.set).toEqual(set);
  });

  it('keeps the lines of a large set below 16 MiB', () => {
    const ids = Array.from({ length: 30 }, (_, i) => String(i).padEnd(99_999, '\0'));
    const set = { finalRead: ids, copies: [{ node: 'w1', missing: ids, extra: ids }] };

    const lines = [...writeHistory({ operations: [], marks: [], set })];

    expect(Math.max(...lines.map(({ length }) => length))).toBeLessThan(16 * 1024 ** 2);
    expect(readHistory(lines).history.set).toEqual(set);
  });

  it('fills in the value and the indexes that the response to a write omits', () => {
    const { history } = readHistory([
      meta,
      '{"t":1,"kind":"invoke","op":0,"client":1,"f":"set","key":"/a","in":{"value":"x"}}',
      '{"t":2,"kind":"ok","op":0,"out":{"node":{"modifiedIndex":5},"previous":{"value":"w"}}}',
    ]);

    expect(history.operations[0]?.outcome).toEqual({
      kind: 'ok',
      node: { value: 'x', modifiedIndex: 5, createdIndex: 0 },
      previous: { value: 'w', modifiedIndex: 0, createdIndex: 0 },
    });
  });

  it.each([
    [[invocation], `line 1: expected ${meta.slice(0, -1)}, ...} first`],
    [[], 'line 0: the file is empty'],
    [
      [meta, '{"t":1,"kind":"mark","mark":"note","text":"","nodes":"w1"}'],
      'line 2: "nodes" must be an array of strings',
    ],
    [[meta, copy.replace('"1"', '1')], 'line 2: "missing" must be an array of strings'],
    [
      [meta, copy, '{"kind":"copy","node":"w1","failure":"x"}'],
      'line 3: the copy of w1 has a "failure"',
    ],
    [[meta, '{"kind":"set"}', copy], 'line 3: the "copy" and "read" lines must be followed by'],
    [[meta, '{"kind":"read","ids":[]}'], 'line 2: the "copy" and "read" lines must be followed by'],
    [[meta, 'what'], 'line 2: not a JSON object: what'],
    [
      [meta, '', '{"t":1,"kind":"done"}'],
      'line 3: kind is "done", not invoke, ok, fail, info or mark',
    ],
    [[meta, '{"kind":"hold","client":1}'], 'line 2: "ttl" must be a number'],
    [[meta, '{"kind":"watcher","name":"a"}'], 'line 2: "key" must be a string'],
    [[meta, '{"kind":"change","watcher":"a"}'], 'line 2: unknown watcher a'],
    [[meta, invocation, invocation], 'line 3: operation 0 is invoked twice'],
    [[meta, '{"t":1,"kind":"ok","op":4}'], 'line 2: operation 4 completes but was never invoked'],
    [[meta, invocation.replace('"t":1', '"t":"1"')], 'line 2: "t" must be a number'],
    [[meta, invocation.replace('"/a"', '7')], 'line 2: "key" must be a string'],
    [[meta, invocation.replace('"quorum":true', '')], 'line 2: "in" of get is missing "quorum"'],
    [
      [meta, invocation, '{"t":2,"kind":"ok","op":0,"out":{"node":{}}}'],
      'line 3: "node" of a get is missing "value"',
    ],
    [
      [meta, invocation, '{"t":2,"kind":"ok","op":0,"out":{"node":"x"}}'],
      'line 3: "node" and "previous" must be objects',
    ],
    [
      [meta, invocation, '{"t":2,"kind":"fail","op":0,"err":"no"}'],
      'line 3: "err" must be one of not-taken, not-found, exists, compare-failed',
    ],
  ])('reports the line number of invalid input (case %#)', (lines, message) => {
    expect(() => readHistory(lines)).toThrow(HistoryFormatError);
    expect(() => readHistory(lines)).toThrow(message);
  });
});

/** Serializes with sorted keys and without undefined fields, so that equivalent objects compare equal. */
function toCanonicalJson(value: object): string {
  return JSON.stringify(value, (_name, inner: unknown) =>
    typeof inner === 'object' && inner !== null
      ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)))
      : inner,
  );
}
