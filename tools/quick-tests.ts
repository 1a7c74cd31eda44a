// Setup file for the quick tests, which must need only the sources. It throws if a test starts Node
// or a program in this repository, because that program may come from an older build. Such a test
// belongs in a .slow.test.ts file.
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
