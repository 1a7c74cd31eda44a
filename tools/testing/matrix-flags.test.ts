import { expect, it } from 'vitest';
import { parseMatrixFlags } from './matrix-flags.js';

it('turns the flags of the fault matrix into variables, and leaves the rest to vitest', () => {
  expect(
    parseMatrixFlags(['links', '--api', 'v3', '--seed=7', '--failover', 'quick', '-t', 'reset']),
  ).toEqual({
    variables: { CORRAL_API: 'v3', CORRAL_SEED: '7', CORRAL_FAILOVER: 'quick' },
    vitestArgs: ['links', '-t', 'reset'],
  });
});
