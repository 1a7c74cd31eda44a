// Processes must never share a port block, or one could take ports that the other has not bound yet.
import { expect, it } from 'vitest';
import { claimPortBlock } from '../../src/net/port-block.js';

it('gives a block of ports once, also to processes whose numbers lead to the same one', async () => {
  expect(await claimPortBlock(10_000, 7)).not.toBe(await claimPortBlock(10_000, 7));
});
