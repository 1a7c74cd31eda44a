import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { diskUsage } from '../../src/context/disk-usage.js';
import { createTempHome } from '../run-cli.js';

it('excludes mount points from the disk usage', async () => {
  const dir = createTempHome(onTestFinished);
  for (const name of ['own', 'mounted']) {
    mkdirSync(join(dir, name));
    writeFileSync(join(dir, name, 'file'), 'x'.repeat(100_000));
  }

  const total = await diskUsage(dir);
  const withoutMount = await diskUsage(dir, new Set([join(dir, 'mounted')]));

  expect([total, withoutMount]).toEqual([2 * withoutMount, expect.any(Number)]);
  expect(withoutMount).toBeGreaterThan(0);
});
