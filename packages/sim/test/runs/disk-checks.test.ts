// Short versions of the checks that `corral-sim crash-points` and `corral-sim corruption` run.
import { expect, it } from 'vitest';
import { checkCorruption, checkCrashPoints } from '../../src/runs/disk-checks.js';

it('a member that stops at any disk operation finds all that it had promised', async () => {
  const found = await checkCrashPoints({
    seed: 1,
    operations: 200,
    variants: 2,
    onProgress: () => undefined,
  });

  expect(found).toMatchObject({ violation: undefined, refused: {} });
  expect(found.points).toBeGreaterThan(100);
});

it('damage to bytes at rest is noticed, or makes no difference', async () => {
  const found = await checkCorruption({ seed: 1, damages: 500, onProgress: () => undefined });

  expect(found.violation).toBeUndefined();
  expect(found.refused['E_WAL_DAMAGED']).toBeGreaterThan(100);
});
