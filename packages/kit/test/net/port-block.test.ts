// Tests that processes get separate port blocks, so that one cannot take a port that another is
// about to bind.
import { expect, it } from 'vitest';
import { blockPortsMax, reservePortBlock } from '../../src/net/port-block.js';

it('claims different blocks for two callers with the same seed', async () => {
  expect(await reservePortBlock(10_000, 7)).not.toBe(await reservePortBlock(10_000, 7));
});

it('never returns the block with port 10080, which fetch refuses to connect to', async () => {
  await expect(fetch('http://127.0.0.1:10080')).rejects.toMatchObject({
    cause: { message: 'bad port' },
  });

  const start = await reservePortBlock(10_000, 0);

  expect(Array.from({ length: blockPortsMax }, (_, i) => start + i)).not.toContain(10_080);
});
