// Short versions of the checks that `corral-sim crash-points` and `corral-sim corruption` run.
import { expect, it } from 'vitest';
import { checkCorruption, checkCrashPoints } from '../../src/runs/disk-checks.js';

it('recovers all acknowledged state after a crash at any disk operation', async () => {
  const result = await checkCrashPoints({
    seed: 1,
    operations: 200,
    variants: 2,
    onProgress: () => undefined,
  });

  expect(result).toMatchObject({ violation: undefined, refused: {} });
  expect(result.points).toBeGreaterThan(100);
});

it('either detects file corruption or recovers the correct state', async () => {
  const result = await checkCorruption({ seed: 1, corruptions: 500, onProgress: () => undefined });

  expect(result.violation).toBeUndefined();
  expect(result.refused['E_WAL_DAMAGED']).toBeGreaterThan(100);
});
