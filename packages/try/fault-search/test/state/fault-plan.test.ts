// Tests how Corral detects the random parts of keys in a slow test. A slow test gets only one
// baseline run, so Corral cannot find those parts by comparing runs.
import { expect, it } from 'vitest';
import { searchSuite } from '../support/simulated-search.js';
import type { SimulatedTest } from '../support/simulated-search.js';

function createSlowTest(getKey: (runNumber: number) => string): SimulatedTest {
  return ({ runNumber }) => ({
    requests: `Put ${getKey(runNumber)}`,
    overrides: { lengthMs: 30_000 },
  });
}

it('replaces a UUID in a key with a wildcard after a single run', async () => {
  const a = createSlowTest((runNumber) => `jobs/0000000${runNumber}-aaaa-4bbb-8ccc-123456789abc`);

  expect((await searchSuite({ a })).runs).toEqual(['a', 'a: Put jobs/*#1=answer-lost']);
});

it('retries a fault with a wildcard when the key turns out to change between runs', async () => {
  const a = createSlowTest((runNumber) => `jobs/${'xyz'[runNumber - 1]}`);

  const { result, runs } = await searchSuite({ a });

  expect(runs).toEqual(['a', 'a: Put jobs/x#1=answer-lost', 'a: Put jobs/*#1=answer-lost']);
  expect([result.survived.length, result.missed.length]).toEqual([1, 0]);
});

it('reproduces a fault with --only even if a constant key was mistaken for a random one', async () => {
  const tests = { a: createSlowTest(() => 'jobs/constant1') };
  const fault = (await searchSuite(tests)).result.survived[0]!.failure;

  const { result } = await searchSuite(tests, { only: [fault], test: 'a' });

  expect([fault.name, result.survived.length]).toEqual(['Put jobs/*', 1]);
});
