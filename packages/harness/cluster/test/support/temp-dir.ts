// Creates a temporary directory that is removed when the test finishes.
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

export function createTempDir(): string {
  const dir = mkdtempSync(join(realpathSync(tmpdir()), 'corral-test-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}
