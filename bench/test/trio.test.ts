// Tests starting the members of one side.
import { expect, it } from 'vitest';
import { Trio } from '../src/trio.js';

it('a member that ends before it serves is named at once, with its command', async () => {
  const side = { name: 'broken', program: ['sh', '-c', 'exit 7', 'sh'], v3Flags: [] };

  await expect(Trio.start({ side, folder: '/nowhere', members: 1 })).rejects.toThrow(
    /^m1 of broken ended with 7 before it served\. To see why, run it yourself: sh -c 'exit 7' sh --name m1 /,
  );
});
