// `runSequence` repeats a sequence only while its situation does not arise.
import { expect, it } from 'vitest';
import { runSequence } from '../../src/check/sequences/sequence.js';
import type {
  SequenceClient,
  SequenceCluster,
  SequenceResult,
} from '../../src/check/sequences/sequence.js';

const passed = { kind: 'passed' } as const;
const violation = { kind: 'violation', reason: 'a stale read' } as const;
const missed = { kind: 'not-covered', reason: 'an election' } as const;

it.each<[string, SequenceResult[], SequenceResult, number]>([
  ['starts over if the situation did not arise', [missed, passed], passed, 2],
  ['never retries a violation', [violation, passed], violation, 1],
  ['does not pass if the situation never arises', [missed, missed, passed], missed, 2],
])('%s, and heals after each attempt', async (_, results, expected, expectedHeals) => {
  let heals = 0;
  const cluster = {
    waitFor: { healthy: () => Promise.resolve() },
    heal: () => Promise.resolve((heals += 1)),
  } as unknown as SequenceCluster;
  const sequence = (): Promise<SequenceResult> => Promise.resolve(results[heals] ?? passed);

  const result = await runSequence(sequence, cluster, {} as SequenceClient, { attempts: 2 });

  expect(result).toBe(expected);
  expect(heals).toBe(expectedHeals);
});
