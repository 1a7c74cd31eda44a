// Tests the counts, waits and shared key versions of a workload's recorder, and its final reads.
import type { KeyVersion, Operation, Outcome } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { StoreClient } from '../../src/store/store-api.js';
import { readFinalValues } from '../../src/workload/final-reads.js';
import { Recorder } from '../../src/workload/recorder.js';

const v1 = { value: 'a', modifiedIndex: 1, createdIndex: 1 };
const v2 = { value: 'b', modifiedIndex: 2, createdIndex: 1 };
const notFound = { kind: 'refused', reason: 'not-found', index: 7 } as const;
const readAction = { kind: 'get', quorum: true } as const;

function ok(node?: KeyVersion, previous?: KeyVersion): Outcome {
  return { kind: 'ok', node, previous };
}

function write(outcome: Outcome): Operation {
  return {
    client: 1,
    key: 'k',
    action: { kind: 'set', value: 'a' },
    invokedAt: 0,
    returnedAt: 1,
    outcome,
  };
}

function read(outcome: Outcome): Operation {
  return { ...write(outcome), action: readAction };
}

describe('Recorder', () => {
  it('records every operation, and counts only successful writes as acknowledged', () => {
    const recorder = new Recorder({ tracksLatest: true });
    const operations = [
      write(ok(v1)),
      read(ok(v1)),
      write(notFound),
      read({ kind: 'not-taken' }),
      write({ kind: 'not-taken' }),
      write({ kind: 'unknown' }),
    ];

    for (const operation of operations)
      recorder.add(operation, operation.outcome.kind === 'ok' ? undefined : operation.outcome.kind);

    expect(recorder.operations).toEqual(operations);
    expect(recorder.counts).toEqual({ operations: 6, acknowledged: 1, notTaken: 2, unknown: 1 });
    expect(recorder.failures).toEqual(['not-taken', 'not-taken', 'unknown']);
    expect([recorder.newClient(), recorder.newClient()]).toEqual([1, 2]);
  });

  it('keeps the last twenty failures', () => {
    const recorder = new Recorder({ tracksLatest: false });
    const failures = Array.from({ length: 21 }, (_, i) => `${i}`);

    for (const failure of failures) recorder.add(write({ kind: 'unknown' }), failure);

    expect(recorder.failures).toEqual(failures.slice(1));
  });

  it.for([0, 1, 2, 3])(
    'with two further writes, decides whether %i were acknowledged',
    async (count) => {
      const recorder = new Recorder({ tracksLatest: false });
      const end = new AbortController();
      recorder.add(write(ok()));

      const isReached = recorder.progress(count, 60_000, end.signal);
      for (const operation of [write(ok()), read(ok()), write(notFound), write(ok())])
        recorder.add(operation);
      end.abort();

      expect(await isReached).toBe(count <= 2);
    },
  );

  it('waits for writes until its timeout, unless it needs none', async () => {
    const recorder = new Recorder({ tracksLatest: false });

    expect([await recorder.progress(0, 1), await recorder.progress(1, 1)]).toEqual([true, false]);
  });

  it.for([true, false])(
    'with tracksLatest %s, follows the newest version until a delete',
    (tracksLatest) => {
      const recorder = new Recorder({ tracksLatest });

      const versions = [v1, v2, v1, { ...v2, value: 'other' }, undefined].map((node) => {
        recorder.add(write(ok(node)));
        return recorder.latest('k');
      });

      expect(versions.filter((version) => version !== undefined)).toEqual(
        tracksLatest ? [v1, v2, v2, v2] : [],
      );
    },
  );

  it('shares equal versions, and keeps any that differ', () => {
    const recorder = new Recorder({ tracksLatest: true });
    const variants = [{ value: 'x' }, { createdIndex: 0 }, { modifiedIndex: 1 }].map((change) =>
      read(ok({ ...v2, ...change })),
    );

    for (const operation of [write(ok(v2)), ...variants, write(ok({ ...v2 }, { ...v2 }))])
      recorder.add(operation);

    const outcome = recorder.operations.at(-1)?.outcome;
    expect(recorder.operations.slice(1, -1)).toEqual(variants);
    expect(outcome?.kind === 'ok' && outcome.node === v2 && outcome.previous === v2).toBe(true);
  });

  it('replaces its operations only if a revision changes them', () => {
    const recorder = new Recorder({ tracksLatest: false });
    const { operations } = recorder;

    recorder.revise((current) => current);
    expect(recorder.operations).toBe(operations);
    recorder.revise(() => [write(notFound)]);
    expect(recorder.operations).toEqual([write(notFound)]);
  });
});

describe('readFinalValues', () => {
  it('lists each directory once, and records missing and unexpected keys too', async () => {
    const listedAt: number[] = [];
    const list: StoreClient['list'] = (dir) => {
      listedAt.push(systemClock.now());
      return Promise.resolve({
        keys: new Map([
          [`${dir}/extra`, v2],
          [`${dir}/kept`, v1],
        ]),
        index: 7,
      });
    };
    const locations = ['a/kept', 'a/lost', 'b/kept'].map((key) => ({ dir: key.slice(0, 1), key }));

    const operations = await readFinalValues({ list } as StoreClient, 5, locations);

    expect(operations.map(({ key, outcome }) => [key, outcome])).toEqual([
      ['a/kept', { ...ok(v1), index: 7 }],
      ['a/lost', notFound],
      ['a/extra', { ...ok(v2), index: 7 }],
      ['b/kept', { ...ok(v1), index: 7 }],
      ['b/extra', { ...ok(v2), index: 7 }],
    ]);
    expect(listedAt).toHaveLength(2);
    expect(operations[0]).toMatchObject({ client: 5, action: readAction });
    expect(operations[0]?.invokedAt).toBeLessThanOrEqual(listedAt[0] ?? NaN);
    expect(operations[0]?.returnedAt).toBeGreaterThanOrEqual(listedAt[0] ?? NaN);
  });

  it('rejects if a directory cannot be listed, because its keys may still exist', async () => {
    const list: StoreClient['list'] = () => Promise.reject(new Error('no leader'));

    await expect(
      readFinalValues({ list } as StoreClient, 1, [{ dir: 'a', key: 'a/b' }]),
    ).rejects.toThrow('no leader');
  });
});
