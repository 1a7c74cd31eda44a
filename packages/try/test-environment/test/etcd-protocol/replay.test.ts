// Tests how the final contents of etcd follow from a run's recorded requests, if they cannot be read.
import { singleKeyRange } from '@corral/fault-proxy';
import type { EtcdRequestRecord, KeyRange, KeyWrite } from '@corral/fault-proxy';
import { notObserved, observed } from '@corral/kit';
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
const sentAt = (at: number, step: Step): Step => ({ ...step, at, respondedAt: at });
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

  it.each([{}, { digest: 'x', keepsLease: true }])(
    'does not know a key whose put %j kept a value or a lease from before the run',
    (details) => {
      const keep = write(singleKeyRange('a'), details);

      expect(replayWrites(record(keep, keep), endAt)).toEqual({
        keys: [],
        gaps: [{ range: singleKeyRange('a'), reason: 'a put kept an unrecorded value or lease' }],
      });
      expect([listKeys(keep, put('a')), listGaps(keep, put('a'))]).toEqual([['a'], []]);
    },
  );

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
    const read = { sort: 'read', isV2: false, revision: 1 } as const;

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

describe('a v2 directory with a TTL', () => {
  const directory = (details: Partial<KeyWrite> = {}): Step =>
    write(singleKeyRange('/v2/keys/d'), details);
  const filled = [directory({ ttlMs: 2_000 }), put('/v2/keys/d/old'), put('/v2/keys/d0')];
  const lock = put('/v2/keys/d/lock');
  const replay = (...steps: readonly Step[]): readonly (readonly string[])[] => {
    const { keys, gaps } = replayWrites(record(...steps), 9_000);
    return [keys.map(({ key }) => key.slice('/v2/keys/'.length)), gaps.map(({ reason }) => reason)];
  };

  it('is created again by a put below it, without its TTL and its expired keys', () => {
    expect(replay(...filled, sentAt(3_012, lock))).toEqual([['d0', 'd/lock'], []]);
  });

  it('does not get its expired keys back if it is created again explicitly', () => {
    expect(replay(...filled, sentAt(3_012, directory()))).toEqual([['d0'], []]);
  });

  it('keeps its keys if its TTL is removed in time', () => {
    expect(replay(...filled, sentAt(2_009, directory()))).toEqual([['d/old', 'd0'], []]);
  });

  it.each([2_010, 3_011])('is unknown after a write at %i ms, close to its expiry', (at) => {
    expect(replayWrites(record(...filled, sentAt(at, lock)), 9_000).gaps).toEqual([
      {
        range: { from: '/v2/keys/d/', to: '/v2/keys/d0' },
        reason: 'a directory was written to at about the time of its expiry',
      },
    ]);
  });

  it('can replace a key that has just expired', () => {
    const key = put('/v2/keys/d', { ttlMs: 2_000 });

    expect(replay(key, sentAt(2_010, lock))).toEqual([['d/lock'], []]);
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
  const keepLease = put('a', { keepsLease: true });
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
    ['a put kept its lease', [grant(5_000), leased, keepLease]],
    ['a put kept that it has no lease', [put('a'), keepLease]],
    [
      'a put kept only its value',
      [grant(5_000), leased, write(singleKeyRange('a'), {}), revocation],
    ],
    ['it was written as soon as the lease was granted', [grant(5_000), sentAt(11, leased)]],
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
    ['a put kept its lease, which was then revoked', [grant(5_000), leased, keepLease, revocation]],
    [
      'its ID was granted again after a revocation',
      [grant(5_000), leased, revocation, grant(5_000)],
    ],
    ['its ID was granted again after an expiry', [grant(5), leased, sentAt(21, grant(5_000))]],
    [
      'its ID was granted again after a put kept the lease',
      [grant(5_000), leased, keepLease, grant(5_000)],
    ],
    ['a fault expired it', [grant(5_000), leased, expiry]],
  ])('is gone if %s', (_, steps) => {
    expect([listKeys(...steps), listGaps(...steps)]).toEqual([[], []]);
  });

  it.each<[string, readonly Step[]]>([
    ['its ID was granted during the put', [grant(5), { ...leased, respondedAt: 99 }, grant(5_000)]],
    ['only an earlier lease with its ID was recorded', [grant(5_000), revocation, leased]],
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
    ['no response from the election service', { ...unanswered, text: 'Proclaim a' }],
  ])('makes its key unknown after %s', (_, step) => {
    expect(replayWrites(record(put('b'), step), endAt)).toMatchObject({
      keys: [{ key: 'b' }],
      gaps: [{ range: singleKeyRange('a'), reason: 'the outcome of a write is unknown' }],
    });
  });

  const late = (step: Step): Step => sentAt(10_012, step);
  const pendingV2 = { ...put('/v2/keys/a'), ...unanswered };

  it.each<[string, Step, Step]>([
    ['a put', pending, put('a')],
    ['a delete', pending, removeKey('a')],
    ['the deletion of a prefix', pending, remove({ from: 'a', to: 'b' })],
    [
      'the deletion of all keys',
      { ...remove({ from: 'a' }), ...unanswered },
      remove({ from: '\0' }),
    ],
    ['a v2 put', pendingV2, put('/v2/keys/a')],
    ['a v2 delete', pendingV2, removeKey('/v2/keys/a')],
  ])('no longer matters after %s that comes much later', (_, first, second) => {
    expect(listGaps(first, late(second))).toEqual([]);
  });

  it.each<[string, Step, Step]>([
    ['a put that it may have overtaken', pending, sentAt(10_011, put('a'))],
    ['a put that keeps the value', pending, late(write(singleKeyRange('a'), {}))],
    ['a put that keeps the lease', pending, late(put('a', { keepsLease: true }))],
    ['a put of an earlier key', pending, late(put('A'))],
    ['a v3 put of the parent path', { ...put('a/b'), ...unanswered }, late(put('a'))],
    ['a put of a later key', pending, late(put('b'))],
    ['a put of one of its keys', { ...remove({ from: 'a' }), ...unanswered }, late(put('a'))],
    ['a delete in the other API', pendingV2, late(remove({ from: '\0' }))],
    ['an update of its directory', pendingV2, late(write(singleKeyRange('/v2/keys/a'), {}))],
  ])('still matters after %s', (_, first, second) => {
    expect(replayWrites(record(first, second), endAt).gaps).toContainEqual({
      range: first.keys?.[0],
      reason: 'the outcome of a write is unknown',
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

  it('follows from the writes if the read failed, except for the directories that outlast runs', () => {
    const gaps = ['coreos.com', '_coreos.com', '_etcd'].map((name) => ({
      range: { from: `/v2/keys/${name}/`, to: `/v2/keys/${name}0` },
      reason: 'no response',
    }));

    expect(determineFinalState(unread, cluster, unused)).toMatchObject({
      value: { keys: [{ key: 'cluster' }], gaps },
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
      value: { gaps: [{ reason: 'no response' }, {}, {}, { range: singleKeyRange('a') }] },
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
