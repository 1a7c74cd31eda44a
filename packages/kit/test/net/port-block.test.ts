// Tests that processes get separate port blocks, so that one cannot take a port that another is
// about to bind.
import { expect, it } from 'vitest';
import { reservePortBlock } from '../../src/net/port-block.js';

it('claims different blocks for two callers with the same seed', async () => {
  expect(await reservePortBlock(10_000, 7)).not.toBe(await reservePortBlock(10_000, 7));
});
