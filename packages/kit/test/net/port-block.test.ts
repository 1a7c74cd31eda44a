// Processes never share ports: one would take those that the other does not listen to at the moment.
import { expect, it } from 'vitest';
import { claimPortBlock } from '../../src/net/port-block.js';

it('gives a block of ports once, also to processes whose numbers lead to the same one', async () => {
  expect(await claimPortBlock(10_000, 7)).not.toBe(await claimPortBlock(10_000, 7));
});
