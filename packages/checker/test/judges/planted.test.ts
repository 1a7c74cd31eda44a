// Plants the anomalies of a broken store into long, otherwise valid histories. The checker must
// find each anomaly and explain it with a few operations, and must never reject an unmodified
// history.
import { randomPrng, seededPrng, type Prng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { checkHistory, type Operation, type Outcome, type Version } from '../../src/index.js';
import { makeHistory } from '../support/make-history.js';

const firstSeed = Number(process.env['CORRAL_SEED'] ?? randomPrng().below(2 ** 31));
const seeds = Array.from({ length: 20 }, (_, at) => firstSeed + at);
const shape = { operations: 1_500, clients: 8, keys: 4, unknown: 0.02 };

type Answered = Operation & {
  readonly returnedAt: number;
  readonly outcome: Extract<Outcome, { kind: 'ok' }>;
};
type Plant = (operations: readonly Operation[], random: Prng) => readonly Operation[];

describe(`generated histories, starting at seed ${firstSeed}`, () => {
  it('accepts every valid history', () => {
    for (const seed of seeds) {
      const random = seededPrng(seed);
      const values = random.below(2) === 0 ? {} : { values: 3 };
      const history = makeHistory(random, { ...shape, unknown: random.next() * 0.1, ...values });
      expect(checkHistory(history), `CORRAL_SEED=${seed}`).toMatchObject({ kind: 'linearizable' });
    }
  });

  it('accepts valid histories without indexes if few clients share a key', () => {
    for (const seed of seeds) {
      const blind = { ...shape, clients: 5, unknown: 0.005, byValue: true };
      const history = makeHistory(seededPrng(seed), blind);
      const operations = history.operations.map(withoutIndexes);
      const verdict = checkHistory({ operations, marks: [] });
      expect(verdict, `CORRAL_SEED=${seed}`).toMatchObject({ kind: 'linearizable' });
    }
  });

  it.each<[string, Plant]>([
    ['a stale read', staleRead],
    ['a lost write', lostWrite],
    ['a write that was applied twice', doubleApply],
    ['a dirty read', dirtyRead],
    ['a wrong previous index', wrongPrevious],
    ['a read from the future', timeTravel],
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
function staleRead(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const read = pick(operations, random, isRead);
  const known = answered(operations).filter((other) => other.key === read.key);
  const newest = known
    .filter((other) => other.returnedAt < read.invokedAt && isWrite(other))
    .at(-1)!;
  const old = known.find((other) => other.returnedAt < newest.invokedAt && isWrite(other))!;
  return replace(operations, read, old.outcome.node);
}

/** Loses an acknowledged write: the next write reports the value from before it as its previous value. */
function lostWrite(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const next = pick(operations, random, ({ action, outcome }) => {
    return action.kind === 'set' && outcome.kind === 'ok' && outcome.previous !== undefined;
  });
  const lost = answered(operations).find(({ key, outcome }) => {
    return key === next.key && outcome.node?.modifiedIndex === next.outcome.previous?.modifiedIndex;
  });
  const previous = lost?.outcome.previous ?? { value: 'v0', modifiedIndex: 1, createdIndex: 1 };
  return operations.map((operation) =>
    operation === next ? { ...next, outcome: { ...next.outcome, previous } } : operation,
  );
}

/** Simulates a retried write that is applied twice, so that its value reappears after a later write. */
function doubleApply(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const read = pick(operations, random, isRead);
  const first = answered(operations).find((other) => other.key === read.key && isWrite(other))!;
  const node = { ...read.outcome.node!, value: first.outcome.node!.value };
  return replace(operations, read, node);
}

/** Makes a read return a value that was never written. */
function dirtyRead(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const read = pick(operations, random, isRead);
  return replace(operations, read, { ...read.outcome.node!, value: 'never written' });
}

/** Makes a compare-and-swap succeed against an outdated index. */
function wrongPrevious(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const swap = pick(operations, random, ({ action, outcome }) => {
    return action.kind === 'compareAndSwap' && outcome.kind === 'ok';
  });
  const old = answered(operations).find((other) => other.key === swap.key && isWrite(other))!;
  const previous = { modifiedIndex: old.outcome.node!.modifiedIndex };
  const value = swap.outcome.node!.value;
  return operations.map((operation) =>
    operation === swap
      ? { ...swap, action: { kind: 'compareAndSwap', value, previous } }
      : operation,
  );
}

/** Makes a read return a value that was written after the read returned. */
function timeTravel(operations: readonly Operation[], random: Prng): readonly Operation[] {
  const read = pick(operations, random, isRead);
  const later = answered(operations).find((other) => {
    return other.key === read.key && other.invokedAt > read.returnedAt && isWrite(other);
  })!;
  return replace(operations, read, later.outcome.node);
}

function replace(
  operations: readonly Operation[],
  read: Operation,
  node: Version | undefined,
): readonly Operation[] {
  const outcome = { kind: 'ok', node, previous: undefined } as const;
  return operations.map((operation) => (operation === read ? { ...read, outcome } : operation));
}

/** Picks a random matching operation from the middle of the history. */
function pick(
  operations: readonly Operation[],
  random: Prng,
  isWanted: (operation: Operation) => boolean,
): Answered {
  const wanted = answered(operations).filter(isWanted);
  return wanted[Math.floor(wanted.length * (0.4 + random.next() * 0.4))]!;
}

function answered(operations: readonly Operation[]): Answered[] {
  return operations.filter((operation): operation is Answered => operation.outcome.kind === 'ok');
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
  const told = node && { value: node.value, modifiedIndex: 0, createdIndex: 0 };
  return { ...operation, outcome: { kind: 'ok', node: told, previous: undefined } };
}
