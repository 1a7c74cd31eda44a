import { expect, it } from 'vitest';
import { nextPort } from '../../src/host/ports.js';

it('allocates ports below 20000, outside the range that clusters use', async () => {
  expect(await nextPort()).toBeLessThan(20_000);
});
