import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { folderBytes } from '../../src/context/disk.js';
import { newHome } from '../run.js';

it('excludes mount points from the disk usage', async () => {
  const folder = newHome(onTestFinished);
  for (const name of ['own', 'mounted']) {
    mkdirSync(join(folder, name));
    writeFileSync(join(folder, name, 'file'), 'x'.repeat(100_000));
  }

  const all = await folderBytes(folder);
  const own = await folderBytes(folder, new Set([join(folder, 'mounted')]));

  expect([all, own]).toEqual([2 * own, expect.any(Number)]);
  expect(own).toBeGreaterThan(0);
});
