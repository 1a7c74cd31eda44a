import { appendFileSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { DirChanges } from '../../src/daemon/dir-changes.js';
import { createTempDir } from '../support/temp-dir.js';

it('reports a directory only after it was created, written to or replaced', async ({ skip }) => {
  skip(process.platform !== 'linux', 'directories are only watched on Linux');
  const dir = join(createTempDir(), 'n1', 'logs');
  const changes = new DirChanges();
  onTestFinished(() => changes.close());
  const create = () => mkdirSync(dir, { recursive: true });
  const append = () => appendFileSync(join(dir, 'a.log'), 'line');
  const remove = () => rmSync(dir, { recursive: true });
  expect(changes.take(dir)).toBe(true);

  for (const change of [create, append, append, remove, create, append]) {
    expect(changes.take(dir)).toBe(false);
    change();
    await expect.poll(() => changes.take(dir)).toBe(true);
  }
});
