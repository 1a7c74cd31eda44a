// Checks that `corral gc` can find what killed tests leave behind.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listAbandonedTempDirs } from '@corral/kit/temporary';
import { expect, it, onTestFinished } from 'vitest';

it.each([
  ['is removed if no cluster is left', 'corral-cli-a/clusters', false],
  ['is kept for `corral gc` if a cluster is left', 'corral-cli-a/clusters/default', true],
])('the temporary directory of a test run %s', (_title, leftoverPath, isKept) => {
  // Create `parentDir` outside this test run's own temporary directory. Otherwise test-temp-dir.js
  // would detect a nested run and create no directory.
  const parentDir = mkdtempSync(join(tmpdir().replace(/\/corral-work\..*/, ''), 'corral-outside-'));
  onTestFinished(() => rmSync(parentDir, { recursive: true, force: true }));
  const program = `
    await import(${JSON.stringify(join(import.meta.dirname, 'test-temp-dir.js'))});
    const { mkdirSync } = await import('node:fs');
    const { tmpdir } = await import('node:os');
    mkdirSync(tmpdir() + '/${leftoverPath}', { recursive: true });
    console.log(tmpdir());`;

  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
    env: { TMPDIR: parentDir },
    encoding: 'utf8',
  });

  const runDir = stdout.trim();
  expect(runDir.startsWith(`${parentDir}/corral-work.`)).toBe(true);
  expect(existsSync(runDir)).toBe(isKept);
  expect(listAbandonedTempDirs({ TMPDIR: parentDir })).toEqual(isKept ? [runDir] : []);
});
