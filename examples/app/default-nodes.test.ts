// Boots corral.yaml on the default runtime, which on Linux means process nodes without a disk.
import { expect, test } from 'corral/vitest';

test.override('spec', { config: 'corral.yaml', publish: ['w1=8000'] });

test('the web service responds', { timeout: 180_000 }, async ({ cluster }) => {
  await cluster.waitFor.port('w1', 8000);
  const response = await fetch(`http://${cluster.published('w1', 8000).address}`);
  expect(await response.text()).toContain('Visits: 1<');
});
