// Property tests for all checkers. A generated history is correct by construction, and must pass with
// and without indexes. After one anomaly of a broken store is planted in it, the matching checker must
// name that anomaly. Set CORRAL_SEED to repeat a failure.
import { randomPrng, seededPrng, type Prng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import {
  acknowledgedChanges,
  checkDurability,
  checkHistory,
  checkLocks,
  checkSet,
  checkWatch,
  renderHistory,
} from '../../src/index.js';
import type {
  Change,
  History,
  LockAttempt,
  Operation,
  Outcome,
  KeyVersion,
} from '../../src/index.js';
import { makeHistory, withoutIndexes } from '../support/make-history.js';
import { makeLockAttempts, makeSetHistory } from '../support/make-workload-histories.js';

const firstSeed = Number(process.env['CORRAL_SEED'] ?? randomPrng().below(2 ** 31));
const seeds = Array.from({ length: 20 }, (_, i) => firstSeed + i);
const shape = { operations: 1_500, clients: 8, keys: 4, unknownRate: 0.02 };

type SuccessfulOperation = Operation & {
  readonly returnedAt: number;
  readonly outcome: Extract<Outcome, { kind: 'ok' }>;
};
type AnomalyPlanter = (operations: readonly Operation[], random: Prng) => readonly Operation[];

describe(`generated histories, starting at seed ${firstSeed}`, () => {
  it('accepts every valid history', () => {
    for (const seed of seeds) {
      const random = seededPrng(seed);
      const values = random.below(2) === 0 ? {} : { values: 3 };
      const history = makeHistory(random, {
        ...shape,
        unknownRate: random.next() * 0.1,
        ...values,
      });
      expect(checkHistory(history), `CORRAL_SEED=${seed}`).toMatchObject({ kind: 'linearizable' });
    }
  });

  it.each<[string, AnomalyPlanter]>([
    ['a stale read', plantStaleRead],
    ['a lost write', plantLostWrite],
    ['a write that was applied twice', plantDoubleApply],
    ['a dirty read', plantDirtyRead],
    ['a wrong previous index', plantWrongPrevious],
    ['a read from the future', plantFutureRead],
  ])('detects %s', (_name, plant) => {
    for (const seed of seeds) {
      const random = seededPrng(seed);
      const { operations } = makeHistory(random, shape);
      const verdict = checkHistory({ operations: plant(operations, random), marks: [] });
      expect(verdict, `CORRAL_SEED=${seed}`).toMatchObject({ kind: 'violation' });
      if (verdict.kind === 'violation') expect(verdict.operations.length).toBeLessThan(5);
    }
  });
});

describe.each<[string, (random: Prng) => number]>([
  ['all indexes', () => 0],
  ['some indexes', (random) => random.next()],
  ['no indexes', () => 1],
])(`register histories with %s, starting at seed ${firstSeed}`, (_name, chooseOmitRate) => {
  const sparseShape = {
    operations: 200,
    clients: 4,
    keys: 3,
    unknownRate: 0.02,
    compareByValue: true,
    finalReads: true,
  };
  const omitIndexes = (operations: readonly Operation[], random: Prng): History => {
    const rate = chooseOmitRate(random);
    return {
      operations: operations.map((operation) =>
        random.next() < rate ? withoutIndexes(operation) : operation,
      ),
      marks: [],
    };
  };

  it('finds a correct history linearizable, with every write read back', () => {
    forEachSeed((random) => {
      const variation = {
        serializableReads: true,
        integerTimes: random.below(2) === 0,
        ...(random.below(2) === 0 ? {} : { values: 3 }),
      };
      const { operations } = makeHistory(random, { ...sparseShape, ...variation });
      const history = omitIndexes(operations, random);

      expect(checkHistory(history)).toMatchObject({ kind: 'linearizable' });
      expect(checkDurability(history)).toEqual({ lost: [], unread: 0 });
    });
  });

  it('names the last write to a key if the final read returns the version before it', () => {
    forEachSeed((random) => {
      const { operations } = makeHistory(random, sparseShape);
      const history = omitIndexes([...operations, ...makeLostFinalWrite(operations)], random);
      const verdict = checkHistory(history);

      expect(checkDurability(history)).toEqual({ lost: [history.operations.at(-2)], unread: 0 });
      expect(verdict).toMatchObject({ kind: 'violation', key: 'k0' });
      expect(renderHistory(verdict, history)).toContain('id="first-error"');
    });
  });

  it.each([
    ['linearizable', true],
    ['serializable', false],
  ])('names a %s read of a value that nobody wrote', (_kind, quorum) => {
    forEachSeed((random) => {
      const { operations } = makeHistory(random, { ...sparseShape, serializableReads: true });
      const read = pickOperation(
        operations,
        random,
        (operation) =>
          isRead(operation) && 'quorum' in operation.action && operation.action.quorum === quorum,
      );
      const node = { ...read.outcome.node!, value: 'never written' };
      const verdict = checkHistory(omitIndexes(replaceReadResult(operations, read, node), random));

      expect(verdict).toMatchObject({ kind: 'violation', key: read.key });
    });
  });

  it('never finds a corrupted history both linearizable and lossy', () => {
    const counts = { linearizable: 0, lossy: 0 };
    forEachSeed((random) => {
      for (let i = 0; i < 50; i += 1) {
        const { operations } = makeHistory(random, {
          ...sparseShape,
          operations: 2 + random.below(8),
          keys: 1,
          unknownRate: 0.2,
          readRate: 0.2,
          values: 1 + random.below(4),
          integerTimes: true,
        });
        const history = omitIndexes(corrupt(operations, random), random);
        const isLinearizable = checkHistory(history).kind === 'linearizable';
        const { lost } = checkDurability(history);
        if (isLinearizable) counts.linearizable += 1;
        if (lost.length > 0) counts.lossy += 1;

        expect(isLinearizable ? lost : []).toEqual([]);
      }
    });

    expect(Math.min(counts.linearizable, counts.lossy)).toBeGreaterThan(20);
  });
});

describe(`serializable reads, starting at seed ${firstSeed}`, () => {
  it('names a read that is older than an earlier response to the same client', () => {
    forEachSeed((random) => {
      const { operations } = makeHistory(random, {
        ...shape,
        operations: 300,
        serializableReads: true,
      });
      const write = pickOperation(
        operations,
        random,
        (operation) =>
          isWrite(operation) &&
          operation.outcome.kind === 'ok' &&
          operation.outcome.previous !== undefined,
      );
      const staleRead: Operation = {
        ...write,
        action: { kind: 'get', quorum: false },
        invokedAt: write.returnedAt,
        outcome: { kind: 'ok', node: write.outcome.previous, previous: undefined },
      };
      const check = (read: Operation) =>
        checkHistory({ operations: [...operations, read], marks: [] });

      expect(check(staleRead)).toMatchObject({ kind: 'violation', impossible: staleRead });
      expect(check({ ...staleRead, client: -1 })).toMatchObject({ kind: 'linearizable' });
    });
  });
});

describe(`watches, starting at seed ${firstSeed}`, () => {
  const watchShape = { ...shape, operations: 200, unknownRate: 0.1, watchers: 4 };

  it('accepts watchers that saw every change in their range', () => {
    forEachSeed((random) => {
      const history = makeHistory(random, watchShape);

      expect(checkWatch(history.watchers!, acknowledgedChanges(history))).toMatchObject({
        kind: 'complete',
        watchers: 4,
      });
    });
  });

  it.each<[string, (change: Change, next: Change) => readonly Change[], string]>([
    ['a missed event', (_change, next) => [next], 'missed'],
    ['a repeated event', (change, next) => [change, change, next], 'twice'],
    ['swapped events', (change, next) => [next, change], 'after index'],
    ['a wrong value', (change, next) => [{ ...change, value: 'wrong' }, next], 'other clients saw'],
  ])('names %s', (_name, plant, reason) => {
    forEachSeed((random) => {
      const history = makeHistory(random, watchShape);
      const [watcher, ...others] = history.watchers!;
      const { changes } = watcher!;
      const knownChanges = acknowledgedChanges(history);
      const { index } = pick(
        knownChanges.filter((change) => change.index < changes.at(-1)!.index),
        random,
      );
      const position = changes.findIndex((change) => change.index === index);
      const planted = changes.toSpliced(
        position,
        2,
        ...plant(changes[position]!, changes[position + 1]!),
      );

      expect(checkWatch([...others, { ...watcher!, changes: planted }], knownChanges)).toEqual({
        kind: 'violation',
        watcher: 'w0',
        index,
        reason: expect.stringContaining(reason) as string,
      });
    });
  });
});

describe(`locks, starting at seed ${firstSeed}`, () => {
  it('accepts clients that hold each lock in turn', () => {
    forEachSeed((random) => {
      const holds = makeLockAttempts(random);
      const acquired = holds.filter(({ heldFrom }) => heldFrom !== undefined);

      expect(checkLocks({ holds, marks: [] })).toEqual({
        kind: 'exclusive',
        locks: 2,
        holds: acquired.length,
      });
    });
  });

  it.each<[string, (holder: LockAttempt, next: LockAttempt) => Partial<LockAttempt>, string]>([
    [
      'a write while the next client holds the lock',
      (_holder, { heldFrom }) => ({ lastWrite: heldFrom! + 1, goneFrom: Infinity }),
      'had held the lock since',
    ],
    [
      'a write after the lock key was deleted',
      ({ goneFrom }) => ({ lastWrite: goneFrom! + 1 }),
      'already deleted',
    ],
    [
      'a lease that expires early',
      ({ renewedAt, ttl }) => ({ goneAt: renewedAt + ttl - 1 }),
      'lost its lease',
    ],
    [
      'a lease that expires late',
      ({ leftAt, ttl }) => ({ seenAt: leftAt + ttl + 10_001 }),
      'should have expired',
    ],
  ])('names %s', (_name, plant, reason) => {
    forEachSeed((random) => {
      const attempts = makeLockAttempts(random);
      const holders = attempts
        .filter(({ lock, heldFrom }) => lock === '/lock0' && heldFrom !== undefined)
        .sort((a, b) => a.createRevision - b.createRevision);
      const position = random.below(holders.length - 1);
      const [holder, next] = [holders[position]!, holders[position + 1]!];
      const holds = attempts.map((attempt) =>
        attempt === holder ? { ...holder, ...plant(holder, next) } : attempt,
      );

      expect(checkLocks({ holds, marks: [] })).toEqual({
        kind: 'violation',
        lock: '/lock0',
        client: holder.client,
        reason: expect.stringContaining(reason) as string,
      });
    });
  });
});

describe(`sets, starting at seed ${firstSeed}`, () => {
  type Plant = (finalRead: readonly string[], id: string) => readonly string[];
  const without: Plant = (finalRead, id) => finalRead.filter((other) => other !== id);
  const once: Plant = (finalRead, id) => [...without(finalRead, id), id];
  const twice: Plant = (finalRead, id) => [id, ...once(finalRead, id)];

  it('accepts a final read that has some of the indeterminate adds', () => {
    forEachSeed((random) => {
      expect(checkSet(makeSetHistory(random))).toMatchObject({ kind: 'complete', lost: [] });
    });
  });

  it.each<[string, Outcome['kind'], Plant, string]>([
    ['a lost add', 'ok', without, 'writes was lost, written with no fault on the timeline (ID)'],
    [
      'a duplicated acknowledged add',
      'ok',
      twice,
      '1 ID was added once but read more than once (ID)',
    ],
    [
      'a duplicated indeterminate add',
      'unknown',
      twice,
      '1 ID was added once but read more than once (ID)',
    ],
    [
      'a rejected add that took effect',
      'not-taken',
      once,
      '1 ID was read although the add had failed with no effect (ID)',
    ],
    [
      'an invented ID',
      'ok',
      (finalRead, id) => [...finalRead, `${id}000`],
      '1 ID was read but never added (ID000)',
    ],
  ])('names %s', (_name, outcomeKind, plant, reason) => {
    forEachSeed((random) => {
      const history = makeSetHistory(random);
      const add = pick(
        history.operations.filter(({ outcome }) => outcome.kind === outcomeKind),
        random,
      );
      const finalRead = plant(history.set!.finalRead!, add.key);

      expect(checkSet({ ...history, set: { finalRead } })).toEqual({
        kind: 'violation',
        reason: expect.stringContaining(reason.replace('(ID', `(${add.key}`)) as string,
        lost: plant === without ? [add] : [],
        anomalies: [plant === without ? 'lost' : plant === twice ? 'duplicated' : 'unexpected'],
      });
    });
  });
});

/** Runs `test` once for each seed, and names the seed of a failure. */
function forEachSeed(test: (random: Prng) => void): void {
  for (const seed of seeds) {
    try {
      test(seededPrng(seed));
    } catch (cause) {
      throw new Error(`the property does not hold with CORRAL_SEED=${seed}`, { cause });
    }
  }
}

function pick<T>(items: readonly T[], random: Prng): T {
  return items[random.below(items.length)]!;
}

/** Returns two writes to k0 that follow `operations`, and a read that returns the first of them. */
function makeLostFinalWrite(operations: readonly Operation[]): readonly Operation[] {
  const end = Math.max(...operations.map(({ returnedAt = 0 }) => returnedAt));
  const [kept, lost] = ['kept', 'lost'].map((value, i): Operation => {
    const node = { value, modifiedIndex: 10_000 + i, createdIndex: 10_000 + i };
    const times = { invokedAt: end + 1 + 2 * i, returnedAt: end + 2 + 2 * i };
    const outcome = { kind: 'ok', node, previous: undefined } as const;
    return { client: -1, key: 'k0', action: { kind: 'set', value }, ...times, outcome };
  });
  const times = { invokedAt: end + 5, returnedAt: end + 6 };
  return [kept!, lost!, { ...kept!, action: { kind: 'get', quorum: true }, ...times }];
}

/** Moves the final read back in time or changes its response, and may also drop an operation. */
function corrupt(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const read = operations.findLast(({ action }) => action.kind === 'get')!;
  const { outcome } = pick(operations, random);
  const node = outcome.kind === 'ok' ? outcome.node : undefined;
  const corruptedRead: Operation = {
    ...read,
    invokedAt: read.invokedAt - random.below(2) * random.below(8),
    outcome: random.below(4) === 0 ? read.outcome : { kind: 'ok', node, previous: undefined },
  };
  const dropped = random.below(4) === 0 ? pick(operations, random) : undefined;
  return [...operations.filter((other) => other !== read && other !== dropped), corruptedRead];
}

/** Makes a read return a version that an acknowledged write had overwritten before the read began. */
function plantStaleRead(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const read = pickOperation(operations, random, isRead);
  const sameKey = filterSuccessful(operations).filter((other) => other.key === read.key);
  const newestWrite = sameKey
    .filter((other) => other.returnedAt < read.invokedAt && isWrite(other))
    .at(-1)!;
  const oldWrite = sameKey.find(
    (other) => other.returnedAt < newestWrite.invokedAt && isWrite(other),
  )!;
  return replaceReadResult(operations, read, oldWrite.outcome.node);
}

/**
 * Simulates a lost write. The write that follows it reports a previous value as if the lost write
 * had never happened.
 */
function plantLostWrite(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const nextWrite = pickOperation(operations, random, ({ action, outcome }) => {
    return action.kind === 'set' && outcome.kind === 'ok' && outcome.previous !== undefined;
  });
  const lostWrite = filterSuccessful(operations).find(({ key, outcome }) => {
    return (
      key === nextWrite.key &&
      outcome.node?.modifiedIndex === nextWrite.outcome.previous?.modifiedIndex
    );
  });
  const previous = lostWrite?.outcome.previous ?? {
    value: 'v0',
    modifiedIndex: 1,
    createdIndex: 1,
  };
  return operations.map((operation) =>
    operation === nextWrite
      ? { ...nextWrite, outcome: { ...nextWrite.outcome, previous } }
      : operation,
  );
}

/** Simulates a retried write that is applied twice, so that its value reappears after a later write. */
function plantDoubleApply(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const read = pickOperation(operations, random, isRead);
  const firstWrite = filterSuccessful(operations).find(
    (other) => other.key === read.key && isWrite(other),
  )!;
  const node = { ...read.outcome.node!, value: firstWrite.outcome.node!.value };
  return replaceReadResult(operations, read, node);
}

/** Makes a read return a value that was never written. */
function plantDirtyRead(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const read = pickOperation(operations, random, isRead);
  return replaceReadResult(operations, read, { ...read.outcome.node!, value: 'never written' });
}

/** Makes a compare-and-swap succeed against an outdated index. */
function plantWrongPrevious(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const swap = pickOperation(operations, random, ({ action, outcome }) => {
    return action.kind === 'compareAndSwap' && outcome.kind === 'ok';
  });
  const oldWrite = filterSuccessful(operations).find(
    (other) => other.key === swap.key && isWrite(other),
  )!;
  const previous = { modifiedIndex: oldWrite.outcome.node!.modifiedIndex };
  const value = swap.outcome.node!.value;
  return operations.map((operation) =>
    operation === swap
      ? { ...swap, action: { kind: 'compareAndSwap', value, previous } }
      : operation,
  );
}

/** Makes a read return a value that was written after the read returned. */
function plantFutureRead(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const read = pickOperation(operations, random, isRead);
  const laterWrite = filterSuccessful(operations).find((other) => {
    return other.key === read.key && other.invokedAt > read.returnedAt && isWrite(other);
  })!;
  return replaceReadResult(operations, read, laterWrite.outcome.node);
}

function replaceReadResult(
  operations: readonly Operation[],
  read: Operation,
  node: KeyVersion | undefined,
): readonly Operation[] {
  const outcome = { kind: 'ok', node, previous: undefined } as const;
  return operations.map((operation) => (operation === read ? { ...read, outcome } : operation));
}

/** Picks a random matching operation from the middle of the history. */
function pickOperation(
  operations: readonly Operation[],
  random: Prng,
  predicate: (operation: Operation) => boolean,
): SuccessfulOperation {
  const candidates = filterSuccessful(operations).filter(predicate);
  return candidates[Math.floor(candidates.length * (0.4 + random.next() * 0.4))]!;
}

function filterSuccessful(operations: readonly Operation[]): SuccessfulOperation[] {
  return operations.filter(
    (operation): operation is SuccessfulOperation => operation.outcome.kind === 'ok',
  );
}

function isRead({ action, outcome }: Operation): boolean {
  return action.kind === 'get' && outcome.kind === 'ok';
}

function isWrite({ action, outcome }: Operation): boolean {
  return action.kind !== 'get' && outcome.kind === 'ok' && outcome.node !== undefined;
}
