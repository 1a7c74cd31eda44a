// Compares the checker with a brute-force search on small single-key histories: valid ones,
// corrupted ones, and ones with incomplete responses. Set CORRAL_HISTORIES=100000 for a long run.
import { randomPrng, seededPrng, type Prng } from '@corral/kit';
import { expect, it } from 'vitest';
import { checkHistory } from '../../src/index.js';
import type { Operation, Outcome, Version } from '../../src/index.js';
import { isLinearizable } from '../support/brute-force.js';
import { makeHistory } from '../support/make-history.js';

const count = Number(process.env['CORRAL_HISTORIES'] ?? 5_000);
const firstSeed = Number(process.env['CORRAL_SEED'] ?? randomPrng().below(2 ** 31));

it(
  `agrees with brute force on ${count} small histories, starting at seed ${firstSeed}`,
  () => {
    let legal = 0;

    for (let seed = firstSeed; seed < firstSeed + count; seed += 1) {
      const operations = smallHistory(seededPrng(seed));
      const expected = isLinearizable(operations);
      legal += expected ? 1 : 0;
      const verdict = checkHistory({ operations, marks: [] });
      const repeat = `CORRAL_SEED=${seed} CORRAL_HISTORIES=1\n${JSON.stringify(operations, null, 1)}`;
      expect(verdict.kind, repeat).toBe(expected ? 'linearizable' : 'violation');
    }

    console.log(`${legal} of ${count} histories were linearizable`);
    if (count >= 1_000) {
      expect(legal / count).toBeGreaterThan(0.2);
      expect(legal / count).toBeLessThan(0.8);
    }
  },
  60_000 + count * 10,
);

function smallHistory(random: Prng): readonly Operation[] {
  const { operations } = makeHistory(random, {
    operations: 2 + random.below(6),
    clients: 1 + random.below(4),
    keys: 1,
    unknown: random.below(2) * 0.3,
    values: 1 + random.below(4),
    whole: true,
    reads: 0.2 + random.next() * 0.4,
  });
  const forgetful = random.below(3) === 0 ? 0 : random.next();
  const damages = random.below(4) / operations.length;
  return operations.map((operation) => {
    const told = { ...operation, outcome: forget(random, operation.outcome, forgetful) };
    return random.next() < damages ? damage(random, told, operations) : told;
  });
}

/** Randomly omits the optional fields of a response. */
function forget(random: Prng, outcome: Outcome, share: number): Outcome {
  const drop = (): boolean => random.next() < share;
  if (outcome.kind === 'refused') return { ...outcome, index: drop() ? undefined : outcome.index };
  if (outcome.kind !== 'ok') return outcome;
  const { node, previous, index } = outcome;
  const version = (told: Version | undefined): Version | undefined => {
    if (told === undefined) return told;
    if (drop()) return { ...told, modifiedIndex: 0, createdIndex: 0 };
    return { ...told, createdIndex: drop() ? 0 : told.createdIndex };
  };
  return {
    kind: 'ok',
    node: version(node),
    previous: drop() ? undefined : version(previous),
    ...(drop() || index === undefined ? {} : { index }),
  };
}

/** Simulates a broken store by shifting an operation in time or altering its response. */
function damage(random: Prng, operation: Operation, others: readonly Operation[]): Operation {
  const { outcome, invokedAt, returnedAt } = operation;
  const other = others[random.below(others.length)]!;
  if (random.below(4) === 0 || outcome.kind === 'unknown') {
    const shift = random.below(9) - 4;
    const end = returnedAt === undefined ? undefined : Math.max(returnedAt, invokedAt + shift);
    return { ...operation, invokedAt: invokedAt + shift, returnedAt: end };
  }
  if (operation.action.kind === 'get' && other.outcome.kind === 'ok') {
    const { node } = random.below(2) === 0 ? other.outcome : { node: other.outcome.previous };
    return { ...operation, outcome: { kind: 'ok', node, previous: undefined } };
  }
  if (outcome.kind === 'refused') {
    return { ...operation, outcome: { ...outcome, index: 10 + random.below(6) } };
  }
  if (outcome.kind !== 'ok' || outcome.node === undefined) return operation;
  const { node } = outcome;
  const change = random.below(3);
  const near = (index: number): number => (index === 0 ? 0 : index + random.below(3) - 1);
  const damaged = {
    value: change === 0 ? `v${random.below(4)}` : node.value,
    modifiedIndex: change === 1 ? near(node.modifiedIndex) : node.modifiedIndex,
    createdIndex: change === 2 ? near(node.createdIndex) : node.createdIndex,
  };
  return { ...operation, outcome: { ...outcome, node: damaged } };
}
