// Processes must never share a port block, or one could take ports that the other has not bound yet.
import { expect, it } from 'vitest';
import { claimPortBlock } from '../../src/net/port-block.js';

it('claims different blocks for two callers with the same seed', async () => {
  expect(await claimPortBlock(10_000, 7)).not.toBe(await claimPortBlock(10_000, 7));
});
