import { expect, it } from 'vitest';
import { nextPort } from '../src/machine/ports.js';

it('takes no port from 20000 up, which a cluster may have chosen and not yet bound', async () => {
  expect(await nextPort()).toBeLessThan(20_000);
});
