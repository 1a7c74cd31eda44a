// Tests `findDeviations`, which compares the `corral try` results for a published program with the
// faults that are known to break it.
import { expect, it } from 'vitest';
import { findDeviations } from '../../tools/published/published.js';

it.each([
  [['a', 'b'], { findingIds: ['a', 'b', 'c'], survived: 1 }, []],
  [['a', 'b'], { findingIds: ['b'], survived: 9 }, ['no longer a']],
  [[], { findingIds: [], survived: 13 }, []],
  [[], { findingIds: ['a'], survived: 12 }, ['now a']],
  [[], { findingIds: [], survived: 0 }, ['it survived nothing']],
])(
  '`findDeviations` compares the known faults %j with the result %j and returns %j',
  (breakingFaults, trial, expectedDeviations) => {
    expect(findDeviations({ breakingFaults }, trial)).toEqual(expectedDeviations);
  },
);
