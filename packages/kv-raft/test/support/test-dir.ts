import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

/** Creates a directory that is removed when the current test finishes. */
export function createTestDir(parent = tmpdir()): string {
  const dir = realpathSync(mkdtempSync(join(parent, 'corral-kv-')));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}
