// Simulates a lost quorum with each size of cluster. The gate runs only the sample in ../runs/seeds.gate.test.ts.
import { describe, it } from 'vitest';
import { expectUnitsToSurvive } from './outage-run.js';

describe.each(['cut links', 'slow machines'] as const)(
  'without a quorum, and with %s',
  (outage) => {
    it.each([
      [4, 1],
      ...Array.from({ length: 10 }, (_, i) => [12, i + 1] as const),
      [50, 1],
    ] as const)('%i machines keep their units (seed %i)', (machines, seed) =>
      expectUnitsToSurvive(machines, outage, seed),
    );
  },
);
