// Runs before each file of the quick tests, which need only the sources. A test that starts Node, or a program of
// this tree that may be of an older build, belongs into a file that ends in .slow.test.ts.
import { ChildProcess } from 'node:child_process';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { afterAll } from 'vitest';

type Programs = Record<'spawnSync' | 'execFileSync', (file: string, ...more: never[]) => unknown>;
type Starter = { spawn: (options: { readonly file: string }) => unknown };

const top = join(import.meta.dirname, '../');
const programs = createRequire(import.meta.url)('node:child_process') as Programs;
const starter = ChildProcess.prototype as unknown as Starter;
const { spawnSync, execFileSync } = programs;
const { spawn } = starter;

function check(file: string): void {
  if (file === process.execPath || file === 'node' || file.startsWith(top))
    throw new Error(`quick tests must not start ${file}. Move this test to a *.slow.test.ts file`);
}

starter.spawn = function (options) {
  check(options.file);
  return spawn.call(this, options);
};
programs.spawnSync = (file, ...more) => {
  check(file);
  return spawnSync(file, ...more);
};
programs.execFileSync = (file, ...more) => {
  check(file);
  return execFileSync(file, ...more);
};
syncBuiltinESMExports();

afterAll(() => {
  starter.spawn = spawn;
  Object.assign(programs, { spawnSync, execFileSync });
  syncBuiltinESMExports();
});
