// Tests how the trial of a published program is compared with the faults that are known to break it.
import { expect, it } from 'vitest';
import { surprisesIn } from '../../tools/published/published.js';

it.each([
  [['a', 'b'], { found: ['a', 'b', 'c'], survived: 1 }, []],
  [['a', 'b'], { found: ['b'], survived: 9 }, ['no longer a']],
  [[], { found: [], survived: 13 }, []],
  [[], { found: ['a'], survived: 12 }, ['now a']],
  [[], { found: [], survived: 0 }, ['it survived nothing']],
])('compares the known faults %j with the trial %j and reports %j', (breaks, trial, surprises) => {
  expect(surprisesIn({ breaks }, trial)).toEqual(surprises);
});
