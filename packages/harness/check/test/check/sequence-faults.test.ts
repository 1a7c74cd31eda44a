// Tests how long the faults of an aimed sequence last if the check is killed before it heals them.
import { expect, it } from 'vitest';
import { inject } from '../../src/check/sequences/sequence.js';
import type { SequenceCluster } from '../../src/check/sequences/sequence.js';

it.for([
  ['cut', true],
  ['reset', false],
] as const)('gives a %s a duration: %s', async ([kind, hasDuration]) => {
  const durations: number[] = [];
  const cluster: Pick<SequenceCluster, 'inject'> = {
    inject: (_fault, options) => Promise.resolve(void durations.push(options.forMs)),
  };

  await inject(cluster as SequenceCluster, { kind, links: [{ from: 'w1', to: 'n1' }] });

  expect(durations.map((forMs) => forMs !== 0)).toEqual([hasDuration]);
});
