// Tests the built files that a running daemon loads by path. The daemon may load them after its
// installation was rebuilt or upgraded.
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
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

describe('the build output', () => {
  it.each([
    'packages/harness/cluster/dist/keeper/launch-keeper-main.cjs',
    'packages/harness/cluster/dist/keeper/keeper-main.js',
    'packages/harness/cluster/dist/nodes/doors/doors.worker.js',
    'packages/web/dashboard/dist/main.js',
    'packages/try/kubernetes/dist/envtest/stand-in-main.js',
    'dist/keeper.js',
    'dist/doors.js',
    'dist/page.js',
    'dist/stand-in.js',
  ])('still contains %s, which earlier releases load by path', (path) => {
    const code = readFileSync(join(root, path), 'utf8');

    // A forwarding module is one line, and is useless without its target.
    const [, target = '.'] = /^(?:import |require\()'(.+)'\)?;\n$/.exec(code) ?? [];
    expect(existsSync(join(root, dirname(path), target))).toBe(true);
  });
});

describe('the client proxy worker', () => {
  it.each([
    ['a clone', 'packages/harness/cluster/dist/nodes/doors/doors.worker.js'],
    ['the npm package', 'dist/doors.js'],
  ])('is a self-contained file in %s, with the fault proxy bundled in', async (_, path) => {
    const worker = new Worker(copyToEmptyDir(join(root, path)), { execArgv: [] });
    onTestFinished(async () => {
      await worker.terminate();
    });

    worker.postMessage({ id: 1, order: { kind: 'watch' } });

    expect(await once(worker, 'message')).toEqual([{ id: 1 }]);
  });

  it('can still import a self-contained fault proxy if the worker is from an earlier release', async () => {
    const importer = join(root, 'packages/harness/cluster/dist/nodes/doors/door-witness.js');
    const faultProxy = copyToEmptyDir(createRequire(importer).resolve('@corral/fault-proxy'));

    expect(await import(pathToFileURL(faultProxy).href)).toHaveProperty('LinkWitness');
  });
});
