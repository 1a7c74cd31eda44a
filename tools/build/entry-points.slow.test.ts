// Tests the built files that a running daemon loads by path. The daemon may load them after its
// installation was rebuilt.
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { describe, expect, it, onTestFinished } from 'vitest';

const root = join(import.meta.dirname, '../..');

/** In the empty directory, the module can import only Node's built-in modules. */
function copyToEmptyDir(module: string): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-entry-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const copy = join(dir, 'module.mjs');
  copyFileSync(module, copy);
  return copy;
}

describe('the client proxy worker', () => {
  it('is a self-contained file, with the fault proxy bundled in', async () => {
    const worker = new Worker(copyToEmptyDir(join(root, 'dist/doors.js')), { execArgv: [] });
    onTestFinished(async () => {
      await worker.terminate();
    });

    worker.postMessage({ id: 1, order: { kind: 'watch' } });

    expect(await once(worker, 'message')).toEqual([{ id: 1 }]);
  });
});
