// Injects the anomalies of a broken store into long, otherwise valid histories. The checker must
// find each anomaly and explain it with only a few operations. It must never reject an unmodified
// history.
import { randomPrng, seededPrng, type Prng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { checkHistory, type Operation, type Outcome, type KeyVersion } from '../../src/index.js';
import { makeHistory } from '../support/make-history.js';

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

  it('accepts valid histories whose responses contain no indexes', () => {
    for (const seed of seeds) {
      const sparseShape = { ...shape, clients: 5, unknownRate: 0.005, compareByValue: true };
      const history = makeHistory(seededPrng(seed), sparseShape);
      const operations = history.operations.map(withoutIndexes);
      const verdict = checkHistory({ operations, marks: [] });
      expect(verdict, `CORRAL_SEED=${seed}`).toMatchObject({ kind: 'linearizable' });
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

function withoutIndexes(operation: Operation): Operation {
  const { outcome } = operation;
  if (outcome.kind === 'refused')
    return { ...operation, outcome: { ...outcome, index: undefined } };
  if (outcome.kind !== 'ok') return operation;
  const { node } = outcome;
  const nodeWithoutIndexes = node && { value: node.value, modifiedIndex: 0, createdIndex: 0 };
  return { ...operation, outcome: { kind: 'ok', node: nodeWithoutIndexes, previous: undefined } };
}
