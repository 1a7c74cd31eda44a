// Tests how the final contents of etcd follow from a run's recorded requests, if they cannot be read.
import { singleKeyRange } from '@corral/fault-proxy';
import type { EtcdRequestRecord, KeyRange, KeyWrite } from '@corral/fault-proxy';
import { notObserved, observed } from '@corral/kit/internal';
import { describe, expect, it } from 'vitest';
import { determineFinalState } from '../../src/protocols/etcd/final-state/final-state.js';
import type { Recording } from '../../src/protocols/etcd/final-state/final-state.js';
import { replayWrites } from '../../src/protocols/etcd/final-state/replay.js';

type Step = Partial<EtcdRequestRecord>;

const endAt = 1_000;

/** Request number N arrives at 10 N ms, gets its response 1 ms later, and has the revision N. */
function record(...steps: readonly Step[]): readonly EtcdRequestRecord[] {
  const defaults = {
    text: '',
    name: '',
    count: 1,
    sort: 'write',
    parts: [],
    answer: 'taken',
  } as const;
  return steps.map((step, i) => ({
    ...defaults,
    at: 10 * (i + 1),
    respondedAt: 10 * (i + 1) + 1,
    revision: i + 1,
    ...step,
  }));
}

function write(keys: KeyRange, details: Partial<KeyWrite>): Step {
  const isV2 = keys.from.startsWith('/v2/keys');
  return { isV2, keys: [keys], writes: [{ keys, isDelete: false, ...details }] };
}

const put = (key: string, details?: Partial<KeyWrite>): Step =>
  write(singleKeyRange(key), { digest: 'x', ...details });
const remove = (keys: KeyRange): Step => write(keys, { isDelete: true });
const removeKey = (key: string): Step => remove(singleKeyRange(key));
const unanswered = { answer: undefined, writes: [] };
const listKeys = (...steps: readonly Step[]): readonly string[] =>
  replayWrites(record(...steps), endAt).keys.map(({ key }) => key);
const listGaps = (...steps: readonly Step[]): readonly KeyRange[] =>
  replayWrites(record(...steps), endAt).gaps.map(({ range }) => range);

describe('the replay of puts and deletes', () => {
  it('keeps the digest and the revision of the last put to each key', () => {
    const keepValue = write(singleKeyRange('b'), {});
    const requests = record(
      put('a'),
      put('b', { digest: 'y' }),
      put('a', { digest: 'z' }),
      keepValue,
    );

    expect(replayWrites(requests, endAt)).toEqual({
      keys: [
        { key: 'a', digest: 'z', revision: 3 },
        { key: 'b', digest: 'y', revision: 4 },
      ],
      gaps: [],
    });
  });

  it('lists a key whose put kept a value from before the run', () => {
    expect(listKeys(write(singleKeyRange('a'), {}))).toEqual(['a']);
  });

  it('deletes a key or a range, but only in the API of the request', () => {
    const puts = ['a', 'b/1', 'b0', '/v2/keys/a'].map((key) => put(key));

    expect(listKeys(...puts, removeKey('a'), remove({ from: 'b/', to: 'b0' }))).toEqual([
      'b0',
      '/v2/keys/a',
    ]);
    expect(listKeys(...puts, remove({ from: '\0' }))).toEqual(['/v2/keys/a']);
  });

  it('orders concurrent writes by their revisions, whichever response comes first', () => {
    const slowDelete = { ...removeKey('a'), respondedAt: 99 };

    expect(listKeys(put('a'), slowDelete, put('a'))).toEqual(['a']);
    expect(listKeys(put('a'), { ...slowDelete, revision: 4 }, put('a'))).toEqual([]);
    expect(
      listKeys(put('a'), slowDelete, put('a'), { ...put('/v2/keys/b'), revision: 1 }),
    ).toContain('a');
  });

  it('orders concurrent writes with the same revision by their responses', () => {
    const slowDelete = { ...removeKey('a'), respondedAt: 99, revision: 2 };

    expect(listKeys(slowDelete, put('a'))).toEqual([]);
  });

  it('does not order a write by the revision of a concurrent request that wrote nothing', () => {
    const slowDelete = { ...removeKey('a'), respondedAt: 99 };
    const read = { sort: 'read', revision: 1 } as const;

    expect(listKeys(put('a'), slowDelete, put('a'), read)).toEqual(['a']);
  });

  it('orders other writes by time, because a new etcd starts with new revisions', () => {
    expect(listKeys({ ...put('a'), revision: 9 }, removeKey('a'))).toEqual([]);
    expect(listKeys({ ...put('a'), revision: 9, respondedAt: 20 }, removeKey('a'))).toEqual([]);
  });

  it('lets v2 keys expire with their own TTL or that of a directory, and lists no directories', () => {
    const directory = (key: string, ttlMs: number): Step =>
      write(singleKeyRange(`/v2/keys/${key}`), { ttlMs });
    const steps = [
      put('/v2/keys/kept', { ttlMs: endAt - 11 }),
      put('/v2/keys/expired', { ttlMs: endAt - 22 }),
      directory('old', 900),
      directory('new', 2_000),
      put('/v2/keys/old/a/b'),
      put('/v2/keys/new/a'),
    ];

    expect(listKeys(...steps)).toEqual(['/v2/keys/kept', '/v2/keys/new/a']);
  });
});

describe('a key with a lease', () => {
  const grant = (ttlMs: number): Step => ({ name: 'LeaseGrant', lease: '1', ttlMs });
  const leased = put('a', { lease: '1' });
  const renewal = {
    name: 'LeaseKeepAlive {lease}',
    sort: 'renewal',
    lease: '1',
    answer: 'renewed',
  } as const;
  const revocation = { name: 'LeaseRevoke {lease}', lease: '1' };
  const expiry = { sort: 'read', failure: 'lease-expired' } as const;

  it.each<[string, readonly Step[]]>([
    ['its TTL lasts until the end', [grant(endAt - 11), leased]],
    ['it was renewed in time', [grant(500), leased, renewal, { ...renewal, respondedAt: 600 }]],
    ['another lease was revoked', [grant(5_000), leased, { ...revocation, lease: '2' }]],
    [
      'its revocation was refused',
      [grant(5_000), leased, { ...revocation, ...unanswered, failure: 'refused' }],
    ],
    ['an earlier lease with its ID was revoked', [grant(5_000), revocation, grant(5_000), leased]],
    ['it was written after an injected expiry', [expiry, grant(5_000), leased]],
  ])('exists if %s', (_, steps) => {
    expect([listKeys(...steps), listGaps(...steps)]).toEqual([['a'], []]);
  });

  it.each<[string, readonly Step[]]>([
    ['its TTL has passed', [grant(endAt - 12), leased]],
    [
      'its last renewal got no response',
      [grant(500), leased, { ...renewal, ...unanswered, at: 600, respondedAt: 600 }],
    ],
    ['it was revoked', [grant(5_000), leased, revocation]],
    ['a renewal found it gone', [grant(5_000), leased, { ...renewal, answer: 'lease is gone' }]],
    [
      'a revocation found it gone',
      [grant(5_000), leased, { ...revocation, answer: 'refused: requested lease not found' }],
    ],
    ['a fault expired it', [grant(5_000), leased, expiry]],
  ])('is gone if %s', (_, steps) => {
    expect([listKeys(...steps), listGaps(...steps)]).toEqual([[], []]);
  });

  it.each<[string, readonly Step[]]>([
    ['its grant was not recorded', [leased, renewal]],
    ['its revocation got no response', [grant(5_000), leased, { ...revocation, ...unanswered }]],
  ])('is unknown if %s', (_, steps) => {
    expect(replayWrites(record(...steps), endAt)).toEqual({
      keys: [],
      gaps: [{ range: singleKeyRange('a'), reason: 'the state of a lease is unknown' }],
    });
  });
});

describe('a write that was not confirmed', () => {
  const pending = { ...removeKey('a'), ...unanswered };

  it.each<[string, Step]>([
    ['no response', pending],
    ['a timeout', { ...pending, answer: 'refused: request timed out' }],
    ['no response from the lock service', { ...unanswered, text: 'Unlock a' }],
  ])('makes its key unknown after %s', (_, step) => {
    expect(replayWrites(record(put('b'), step), endAt)).toMatchObject({
      keys: [{ key: 'b' }],
      gaps: [{ range: singleKeyRange('a'), reason: 'the outcome of a write is unknown' }],
    });
  });

  it.each(['/v2/keys/a', '/v2/keys/a/'])('makes the keys below the v2 path %s unknown', (path) => {
    expect(listGaps({ ...removeKey(path), ...unanswered })).toEqual([
      singleKeyRange(path),
      { from: '/v2/keys/a/', to: '/v2/keys/a0' },
    ]);
  });

  it.each<Step>([
    { failure: 'refused' },
    { failure: 'unavailable' },
    { failure: 'killed-before' },
    { answer: 'refused: permission denied' },
    { sort: 'read' },
  ])('changes nothing if it has %j', (fields) => {
    const steps = [put('a'), { ...pending, ...fields }];

    expect([listKeys(...steps), listGaps(...steps)]).toEqual([['a'], []]);
  });
});

describe('the final state of a run', () => {
  const read = observed([{ key: 'read', digest: 'x', revision: 1 }]);
  const unread = notObserved('no response');
  const createRecording = (key?: string, unrecordedWrites?: string): Recording => ({
    requests: key === undefined ? [] : record(put(key)),
    endAt,
    unrecordedWrites,
  });
  const [cluster, own, unused] = [
    createRecording('cluster'),
    createRecording('own'),
    createRecording(undefined, 'unused'),
  ];
  const withKeys = (...keys: readonly string[]): object => ({
    value: { keys: keys.map((key) => ({ key })) },
  });

  it('is what was read from the cluster, even if some writes were not recorded', () => {
    expect(determineFinalState(read, createRecording('cluster', 'direct'), unused)).toMatchObject({
      value: { keys: [{ key: 'read' }], gaps: [] },
    });
  });

  it('follows from the writes if the read failed, except for the directory that outlasts runs', () => {
    const range = { from: '/v2/keys/coreos.com/', to: '/v2/keys/coreos.com0' };

    expect(determineFinalState(unread, cluster, unused)).toMatchObject({
      value: { keys: [{ key: 'cluster' }], gaps: [{ range, reason: 'no response' }] },
    });
  });

  it("includes the writes to the test's own etcd", () => {
    expect(determineFinalState(read, cluster, own)).toMatchObject(withKeys('read', 'own'));
    expect(determineFinalState(unread, unused, own)).toMatchObject(withKeys('own'));
  });

  it('lets keys expire until the end of their own store', () => {
    const requests = record(
      put('/v2/keys/kept', { ttlMs: 489 }),
      put('/v2/keys/expired', { ttlMs: 478 }),
    );
    const stopped = { ...own, requests, endAt: 500 };

    expect(determineFinalState(unread, unused, stopped)).toMatchObject(withKeys('/v2/keys/kept'));
    expect(determineFinalState(unread, stopped, unused)).toMatchObject(withKeys('/v2/keys/kept'));
  });

  it('includes the gaps of both stores', () => {
    const requests = record({ ...put('a'), ...unanswered });

    expect(determineFinalState(unread, cluster, { ...own, requests })).toMatchObject({
      value: { gaps: [{ reason: 'no response' }, { range: singleKeyRange('a') }] },
    });
  });

  it('is missing if a store that was used can be neither read nor replayed', () => {
    const bypassed = createRecording('a', 'it was bypassed');

    for (const ownServers of [unused, own])
      expect(determineFinalState(unread, bypassed, ownServers)).toEqual(
        notObserved('no response, and it was bypassed'),
      );
    expect(determineFinalState(read, cluster, bypassed)).toEqual(notObserved('it was bypassed'));
  });
});
