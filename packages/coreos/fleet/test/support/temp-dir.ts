// A temporary directory that is removed when the test finishes.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

export function createTempDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-fleet-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}
