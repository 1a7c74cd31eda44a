// Compares the checker with a brute-force search on small single-key histories: valid ones,
// corrupted ones, and ones with incomplete responses. Set CORRAL_HISTORIES=100000 for a long run.
import { randomPrng, seededPrng, type Prng } from '@corral/kit';
import { expect, it } from 'vitest';
import { checkHistory } from '../../src/index.js';
import type { Operation, Outcome, KeyVersion } from '../../src/index.js';
import { isLinearizable } from '../support/brute-force.js';
import { makeFaultyHistory } from '../support/make-faulty-history.js';
import { makeHistory } from '../support/make-history.js';

const historyCount = Number(process.env['CORRAL_HISTORIES'] ?? 5_000);
const firstSeed = Number(process.env['CORRAL_SEED'] ?? randomPrng().below(2 ** 31));

it(
  `agrees with brute force on ${historyCount} small histories, starting at seed ${firstSeed}`,
  () => {
    let linearizableCount = 0;

    for (let seed = firstSeed; seed < firstSeed + historyCount; seed += 1) {
      const random = seededPrng(seed);
      const operations =
        seed % 2 === 0
          ? generateSmallHistory(random)
          : makeFaultyHistory(random, 3 + random.below(5));
      const expected = isLinearizable(operations);
      linearizableCount += expected ? 1 : 0;
      const verdict = checkHistory({ operations, marks: [] });
      const reproduction = `CORRAL_SEED=${seed} CORRAL_HISTORIES=1\n${JSON.stringify(operations, null, 1)}`;
      expect(verdict.kind, reproduction).toBe(expected ? 'linearizable' : 'violation');
    }

    console.log(`${linearizableCount} of ${historyCount} histories were linearizable`);
    if (historyCount >= 1_000) {
      expect(linearizableCount / historyCount).toBeGreaterThan(0.2);
      expect(linearizableCount / historyCount).toBeLessThan(0.9);
    }
  },
  60_000 + historyCount * 10,
);

function generateSmallHistory(random: Prng): readonly Operation[] {
  const { operations } = makeHistory(random, {
    operations: 2 + random.below(6),
    clients: 1 + random.below(4),
    keys: 1,
    unknownRate: random.below(2) * 0.3,
    values: 1 + random.below(4),
    integerTimes: true,
    readRate: 0.2 + random.next() * 0.4,
  });
  const omitRate = random.below(3) === 0 ? 0 : random.next();
  const corruptionRate = random.below(4) / operations.length;
  return operations.map((operation) => {
    const reduced = { ...operation, outcome: omitDetails(random, operation.outcome, omitRate) };
    return random.next() < corruptionRate ? corrupt(random, reduced, operations) : reduced;
  });
}

function omitDetails(random: Prng, outcome: Outcome, rate: number): Outcome {
  const shouldOmit = (): boolean => random.next() < rate;
  if (outcome.kind === 'refused')
    return { ...outcome, index: shouldOmit() ? undefined : outcome.index };
  if (outcome.kind !== 'ok') return outcome;
  const { node, previous, index } = outcome;
  const omitIndexes = (version: KeyVersion | undefined): KeyVersion | undefined => {
    if (version === undefined) return version;
    if (shouldOmit()) return { ...version, modifiedIndex: 0, createdIndex: 0 };
    return { ...version, createdIndex: shouldOmit() ? 0 : version.createdIndex };
  };
  return {
    kind: 'ok',
    node: omitIndexes(node),
    previous: shouldOmit() ? undefined : omitIndexes(previous),
    ...(shouldOmit() || index === undefined ? {} : { index }),
  };
}

/** Simulates a broken store by shifting an operation in time or altering its response. */
function corrupt(
  random: Prng,
  operation: Operation,
  allOperations: readonly Operation[],
): Operation {
  const { outcome, invokedAt, returnedAt } = operation;
  const other = allOperations[random.below(allOperations.length)]!;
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
  const fieldToCorrupt = random.below(3);
  const perturb = (index: number): number => (index === 0 ? 0 : index + random.below(3) - 1);
  const corrupted = {
    value: fieldToCorrupt === 0 ? `v${random.below(4)}` : node.value,
    modifiedIndex: fieldToCorrupt === 1 ? perturb(node.modifiedIndex) : node.modifiedIndex,
    createdIndex: fieldToCorrupt === 2 ? perturb(node.createdIndex) : node.createdIndex,
  };
  return { ...operation, outcome: { ...outcome, node: corrupted } };
}
